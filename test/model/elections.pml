/* Terms and votes. */

/* src/raft/replication/follower.ts: becomeFollower, castPromisedVote, enterTerm */
inline becomeFollower(p, inTerm) {
  if
  :: memory[p].promisedTo != NO_PEER ->
    memory[p].term++;
    memory[p].votedFor = memory[p].promisedTo;
    memory[p].promisedTo = NO_PEER
  :: else
  fi;
  when(inTerm > memory[p].term, memory[p].term = inTerm; memory[p].votedFor = NO_PEER);
  peer[p].role = FOLLOWER;
  peer[p].votes = 0;
  peer[p].commit = 0;
  peer[p].maybeCommitted = 0;
  peer[p].acknowledged[0] = 0;
  peer[p].acknowledged[1] = 0;
  peer[p].acknowledged[2] = 0
}

/*
 * The peer hears of a later leader's term. The content of that message is another step.
 * src/raft/step.ts: adoptTerm
 */
#define isLater(t) (t > myTerm)
#define hasLaterLeader(t) (isLater(t) && sent[t].leader != NO_PEER)
inline adoptTerm() {
  canStore(me) && myTerm < TERMS;
  chooseTerm(hasLaterLeader);
  d_step {
    becomeFollower(me, choice);
    printf("peer %d hears of term %d\n", me, myTerm)
  }
}

/* src/raft/elections/candidate.ts: becomeCandidate, onOwnVoteDurable */
inline becomeCandidate(inTerm) {
  peer[me].role = CANDIDATE;
  myTerm = inTerm;
  memory[me].votedFor = me;
  copy(memory[me], disk[me]);
  peer[me].votes = only(me);
  printf("peer %d campaigns in term %d\n", me, myTerm)
}

/*
 * A winner whose first entry would exceed the bound is checked all the same, and the search ends there.
 * src/raft/elections/candidate.ts: concludeVote
 * src/raft/replication/leader.ts: becomeLeader, firstEntry
 */
inline concludeVote(firstVoters) {
  if
  :: isQuorum(peer[me].votes) ->
    printf("peer %d wins term %d\n", me, myTerm);
    checkNewLeader();
    myLeader = me;
    peer[me].role = LEADER;
    peer[me].votes = 0;
    if
    :: newest < ENTRIES -> append(firstVoters, entry[myLog].outgoing)
    :: else -> isOutOfBounds = true
    fi
  :: else
  fi
}

/* src/raft/elections/vote.ts: onVote, isUpToDate */
#define isUpToDate(log) (entry[myLog].term > entry[log].term || \
  (entry[myLog].term == entry[log].term && entry[myLog].index >= entry[log].index))
#define nextTerm(p) (memory[p].term + (memory[p].promisedTo != NO_PEER))
#define nextVote(p) (memory[p].promisedTo == NO_PEER -> (memory[p].votedFor) : memory[p].promisedTo)
#define isFree(p, t) (nextTerm(p) < t || (nextTerm(p) == t && (nextVote(p) == NO_PEER || nextVote(p) == me)))
#define wouldVote(p, t) (isVoter(p) && canStore(p) && isFree(p, t) && isUpToDate(memory[p].log))
inline onVote(voter) {
  becomeFollower(voter, myTerm);
  memory[voter].votedFor = me;
  copy(memory[voter], disk[voter]);
  peer[me].votes = peer[me].votes | only(voter);
  printf("peer %d votes for peer %d\n", voter, me)
}

/*
 * A peer that was ever a voter in its log campaigns, and gets a first vote unless it is the only voter. It may skip
 * terms, as after elections that failed.
 * src/raft/elections/candidate.ts: canCampaign, concludePreVote, onTimeoutNow, campaignAsHeir
 */
#define lacksMe(e) (!has(entry[e].voters, me))
#define givesFirstVote(p) (p == me -> isQuorum(only(me)) : wouldVote(p, firstChoice))
inline campaign() {
  !leads(me) && canStore(me) && myTerm < TERMS && !inAllPossible(lacksMe);
  chooseTerm(isLater);
  firstChoice = choice;
  choosePeer(givesFirstVote);
  d_step {
    becomeCandidate(firstChoice);
    when(choice != me, onVote(choice));
    concludeVote(entry[myLog].voters)
  }
}

/*
 * A candidate may need a second vote during a joint change or its own removal.
 * src/raft/elections/candidate.ts: onVoteReply
 */
#define givesSecondVote(p) (!has(peer[me].votes, p) && wouldVote(p, myTerm))
inline collectVote() {
  peer[me].role == CANDIDATE;
  choosePeer(givesSecondVote);
  d_step {
    onVote(choice);
    concludeVote(entry[myLog].voters)
  }
}
