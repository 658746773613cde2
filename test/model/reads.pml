/* Reads (R1, R3). The model follows one read at a time, until its leader names an index or stops leading. */

#define IDLE 0
#define FORWARDED 1
#define WAITING 2
#define CONFIRMING 3

typedef Read {
  unsigned stage : 2;
  unsigned term : 3;
  unsigned mustSee : 3;  /* The index of `committed` when the read began. */
  unsigned from : 2;     /* The reader, while its request is on the way. */
  unsigned index : 3;
  unsigned answers : 3   /* The peers that have answered a round that began after the request. */
}
Read reading;
#define hasRead(inStage) (reading.stage == inStage && reading.term == myTerm)

inline endRead() {
  reading.stage = IDLE;
  reading.term = 0;
  reading.mustSee = 0;
  reading.from = 0;
  reading.index = 0;
  reading.answers = 0
}

/*
 * No answer is below its leader's commit index. So a read can be stale only if it begins while that index is behind.
 * src/raft/reads/read-index.ts: requestRead
 */
inline requestRead() {
  d_step {
    READS && reading.stage == IDLE && peer[me].role != CANDIDATE && isLed(myTerm) &&
      commitIndex(myLeader) < entry[committed].index;
    reading.term = myTerm;
    reading.mustSee = entry[committed].index;
    if
    :: leads(me) -> reading.stage = WAITING
    :: else -> reading.stage = FORWARDED; reading.from = me
    fi;
    witness(readAtReplacedLeader, entry[committed].term > myTerm);
    printf("peer %d begins a read that has to see index %d\n", me, reading.mustSee)
  }
}

/* src/raft/reads/read-index.ts: onReadIndex, onReadIndexReply, answerCommittedReads */
#define isConfirmed (hasCommittedInTerm && GUARD_readerIsVoter(isPairQuorum(reading.from)))
inline onReadIndex() {
  d_step {
    hasRead(FORWARDED) && leads(me);
    printf("peer %d gets the read, with commit index %d\n", me, commitIndex(me));
    reading.stage = WAITING;
    if
    :: isConfirmed && GUARD_answerCoversFollowers(peer[me].maybeCommitted <= commitIndex(me)) ->
      witness(readWithoutRound, true);
      checkRead(commitIndex(me));
      endRead()
    :: else ->
      if
      :: isConfirmed ->
        witness(readByStable, true);
        checkRead(peer[me].maybeCommitted);
        sent[myTerm].stable[reading.from] = peer[me].maybeCommitted
      :: else
      fi
    fi;
    reading.from = 0
  }
}

/*
 * src/raft/replication/heartbeat.ts: beginRound
 * src/raft/reads/read-index.ts: assignReadsToRound
 */
inline beginRound() {
  d_step {
    hasRead(WAITING) && hasCommittedInTerm;
    reading.stage = CONFIRMING;
    reading.index =
      (GUARD_roundCoversFollowers(peer[me].maybeCommitted <= commitIndex(me)) -> commitIndex(me) : peer[me].maybeCommitted);
    reading.answers = only(me);
    printf("peer %d begins a round for the read, with index %d\n", me, reading.index)
  }
}

/*
 * The answer does not wait for a write of entries.
 * src/raft/replication/follower.ts: answerHeartbeat
 * src/raft/state.ts: sendInTerm
 */
inline answerHeartbeat() {
  d_step {
    hasRead(CONFIRMING) && peer[me].role == FOLLOWER && !has(reading.answers, me);
    reading.answers = reading.answers | only(me);
    printf("peer %d answers the round\n", me)
  }
}

/*
 * src/raft/replication/heartbeat.ts: confirmRounds
 * src/raft/reads/read-index.ts: answerReads
 */
inline answerRead() {
  d_step {
    hasRead(CONFIRMING) && leads(me) && isQuorum(reading.answers);
    printf("peer %d answers the read with index %d\n", me, reading.index);
    witness(readByRound, true);
    checkRead(reading.index);
    endRead()
  }
}
