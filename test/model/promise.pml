/* The promised vote (M2). */

/* The bits 1, 2 and 4 stand for the peers 0, 1 and 2. */
#define otherVoter ((entry[myLog].voters & ~only(me)) >> 1)
#define isPair(e) isPairWith(e, otherVoter)

/* src/raft/elections/promise.ts: promiseVote */
inline promiseVote() {
  d_step {
    hasCommittedInTerm && myTerm < TERMS && memory[me].promisedTo == NO_PEER && isPair(myLog) &&
      GUARD_pairIsCommitted(inAllPossible(isPair));
    memory[me].promisedTo = otherVoter;
    printf("peer %d promises its vote to peer %d\n", me, otherVoter)
  }
}

/*
 * The page destroys the vote and confirms that. A page that has sent its goodbye confirms nothing.
 * src/host/page/goodbye.ts: withdrawVote, confirmed
 * src/raft/elections/promise.ts: revokePromise
 */
inline withdrawVote() {
  d_step {
    memory[me].promisedTo != NO_PEER && GUARD_pageDestroysVote(!sent[myTerm].isVoteSent);
    when(!sent[myTerm].isVoteSent, sent[myTerm].voteFor = NO_PEER);
    memory[me].promisedTo = NO_PEER;
    printf("peer %d revokes its promise\n", me)
  }
}

/*
 * The promised vote arrives, in a goodbye or a `yield`. The sender's worker may still lead.
 * src/host/page/goodbye.ts: goodbye
 * src/host/leader/leadership.ts: #handOver
 * src/raft/elections/candidate.ts: takePromisedVote
 */
inline takePromisedVote() {
  d_step {
    canStore(me) && sent[myTerm].voteFor == me && isPairWith(myLog, myLeader);
    printf("peer %d takes the promised vote of peer %d\n", me, myLeader);
    sent[myTerm].isVoteSent = true;
    choice = myTerm + 1;
    becomeCandidate(choice);
    peer[me].votes = peer[me].votes | only(sent[myTerm - 1].leader);
    witness(promisedVoteUsed, newest < ENTRIES);
    concludeVote(only(me))
  }
}
