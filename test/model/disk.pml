/* Writes and crashes. */

/*
 * The write is durable, and the messages that waited for it leave. The page gets a promised vote.
 * src/raft/durability.ts: takeWrite, onPersisted
 * src/host/outputs.ts: durable
 * src/host/page/goodbye.ts: flush
 */
inline finishWrite() {
  copy(memory[me], disk[me]);
  when(isLed(myTerm) && owedIndex > commitIndex(myLeader), peer[myLeader].acknowledged[me] = owedIndex);
  when(memory[me].promisedTo != NO_PEER, sent[myTerm].voteFor = memory[me].promisedTo)
}

/*
 * A write is durable at once or never. Writes keep their order, so none is durable after one that is not.
 * Only a leader, or a follower that may commit by itself, acts on entries before they are durable.
 * src/host/log/write-queue.ts: #write
 */
#define actsBeforeWrite (leads(me) || (sent[myTerm].stable[me] && myTerm == disk[me].term))
inline store() {
  if
  :: d_step { canStore(me); finishWrite() }
  :: d_step {
    canStore(me) && sizeOf(unsaved) < UNSAVED && !isSaved(me) && actsBeforeWrite && !isOutOfBounds;
    unsaved = unsaved | only(me);
    printf("peer %d will crash before that is on its disk\n", me)
  }
  :: !canStore(me)
  fi
}

/*
 * The peer starts again from its disk. If that has everything, a follower stays as it is, and a leader steps down.
 * src/raft/replication/leader.ts: stepDown
 * src/raft/state.ts: createState, startOf
 */
inline crash() {
  d_step {
    !canStore(me) || peer[me].role != FOLLOWER;
    witness(crashLosesEntry, myLog != disk[me].log);
    witness(restartWithPromise, disk[me].promisedTo != NO_PEER);
    copy(disk[me], memory[me]);
    becomeFollower(me, myTerm);
    copy(memory[me], disk[me]);
    unsaved = unsaved & ~only(me);
    printf("peer %d crashes, and restarts in term %d with the log up to entry %d\n", me, myTerm, myLog)
  }
}
