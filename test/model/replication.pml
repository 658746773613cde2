/* Entries, changes of the voters, and commits by the leader and by a follower. */

/*
 * The entry is sent before it is on the leader's disk.
 * src/raft/replication/leader.ts: appendAsLeader
 * src/raft/replication/replication.ts: sendAppend
 */
inline append(newVoters, oldVoters) {
  newest++;
  entry[newest].path = entry[myLog].path | only(newest);
  entry[newest].term = myTerm;
  entry[newest].index = entry[myLog].index + 1;
  entry[newest].voters = newVoters;
  entry[newest].outgoing = oldVoters;
  myLog = newest;
  sent[myTerm].log = newest;
  printf("peer %d appends entry %d at index %d, with voters %d and outgoing %d\n",
    me, newest, entry[newest].index, entry[newest].voters, entry[newest].outgoing)
}

/*
 * A command, or a change of the learners.
 * src/raft/replication/proposal.ts: propose
 */
inline propose() {
  d_step {
    leads(me) && newest < ENTRIES;
    append(entry[myLog].voters, entry[myLog].outgoing)
  }
}

#define isInForce(e) (entry[e].voters == entry[myLog].voters && entry[e].outgoing == entry[myLog].outgoing)
#define needsMe(e) (!entry[e].outgoing && sizeOf(entry[e].voters) <= 2 && has(entry[e].voters, me))
#define isInBounds(next) (CHANGES == ANY || (CHANGES == FEWER && has(next, me) && !(next & ~entry[myLog].voters)))
#define isChange(next) (next != 0 && next != entry[myLog].voters && isInBounds(next))

/*
 * The leader picks any voters, not only those that the host would pick.
 * src/raft/replication/proposal.ts: proposeConfiguration, configurationProblem, isChangeBlocked, mayRemoveOtherVoter
 * src/raft/replication/leader.ts: isIndispensable
 * src/raft/configuration.ts: stepTowards
 */
inline proposeConfiguration() {
  CHANGES != NONE && hasCommittedInTerm && newest < ENTRIES && !entry[myLog].outgoing &&
    GUARD_promiseFixesVoters(memory[me].promisedTo == NO_PEER);
  if
  :: inAllPossible(isInForce) -> chooseVoters(isChange)
  :: else ->
    if
    :: isChange(only(me)) && GUARD_leaderIsIndispensable(inAllPossible(needsMe)) -> choice = only(me)
    :: else -> goto done
    fi
  fi;
  d_step {
    witness(changeDuringChange, !inAllPossible(isInForce));
    if
    :: sizeOf(choice ^ entry[myLog].voters) > 1 -> append(choice, entry[myLog].voters)
    :: else -> append(choice, 0)
    fi
  }
}

/* src/raft/replication/leader.ts: leaveJoint */
inline leaveJoint() {
  d_step {
    hasCommittedInTerm && newest < ENTRIES && entry[myLog].outgoing && inAllPossible(isInForce);
    witness(jointChangeEnded, true);
    append(entry[myLog].voters, 0)
  }
}

/*
 * An append of this term arrives, which may end at any entry of its leader's log.
 * src/raft/replication/follower.ts: onAppend, acknowledgeAppend
 */
#define isNews(e) (contains(sent[myTerm].log, e) && !contains(myLog, e))
inline onAppend() {
  !leads(me) && myLeader != me && isNews(sent[myTerm].log);
  chooseEntry(isNews);
  d_step {
    witness(logTruncated, !contains(choice, myLog));
    becomeFollower(me, myTerm);
    myLog = choice;
    when(entry[choice].term == myTerm, owedIndex = entry[choice].index);
    printf("peer %d receives the log up to entry %d\n", me, choice)
  }
}

#define holder(p, e) ((p == me -> isOnMyDisk(e) : peer[me].acknowledged[p] >= entry[e].index) << p)
#define isOpen(e) (e > peer[me].commit && contains(myLog, e) && entry[e].term == myTerm)
#define hasQuorum(e) (isOpen(e) && isQuorum(holder(0, e) | holder(1, e) | holder(2, e)))

/*
 * src/raft/replication/reply.ts: onAppendReply
 * src/raft/replication/leader.ts: advanceCommit
 */
inline advanceCommit() {
  leads(me) && peer[me].commit != myLog;
  chooseEntry(hasQuorum);
  d_step {
    printf("peer %d commits entry %d as the leader\n", me, choice);
    noteCommit(choice);
    peer[me].commit = choice;
    when(peer[me].maybeCommitted <= commitIndex(me), peer[me].maybeCommitted = 0);
    for (each : 0 .. 2) { when(peer[me].acknowledged[each] <= commitIndex(me), peer[me].acknowledged[each] = 0) };
    witness(commitInLastTerm, myTerm == TERMS);
    witness(oneVoterLeft, VOTERS > 1 && entry[choice].voters == only(me) && !entry[choice].outgoing);
    when(!isVoter(me) && inAllPossible(isInForce), becomeFollower(me, myTerm))
  }
}

/* src/raft/replication/pair.ts: sendStableIndex */
#define isStable(e) (isOpen(e) && entry[e].index >= peer[me].maybeCommitted && GUARD_leaderHasStored(isOnMyDisk(e)))
inline sendStableIndex() {
  READS && leads(me) && peer[me].commit != myLog;
  choosePeer(isPairQuorum);
  firstChoice = choice;
  chooseEntry(isStable);
  d_step {
    sent[myTerm].stable[firstChoice] = entry[choice].index;
    peer[me].maybeCommitted = entry[choice].index;
    printf("peer %d tells peer %d that index %d is stable\n", me, firstChoice, entry[choice].index)
  }
}

/* src/raft/replication/pair.ts: onStable, advanceCommitByPair */
#define isOnBothDisks(e) (contains(myLog, e) && !contains(committed, e) && entry[e].index <= sent[myTerm].stable[me] && \
  GUARD_followerHasStored(isOnMyDisk(e)) && GUARD_entryIsOfTerm(entry[e].term == myTerm))
inline advanceCommitByPair() {
  peer[me].role == FOLLOWER && sent[myTerm].stable[me] && isPairQuorum(myLeader);
  chooseEntry(isOnBothDisks);
  d_step {
    printf("peer %d commits entry %d as a follower\n", me, choice);
    witness(followerCommits, true);
    witness(followerCommitsWithoutLeader, !isLed(myTerm));
    noteCommit(choice)
  }
}
