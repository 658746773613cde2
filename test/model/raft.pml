/*
 * Comity's changes to Raft, for three peers. README.md says what is checked and what is left out. spin.ts defines the
 * bounds of a search, CHECKS_name for each property, and GUARD_name(condition), which is true if that guard is removed.
 */

/* The values of the bound CHANGES. */
#define NONE 0
#define FEWER 1
#define ANY 2

#include "state.pml"
#include "checks.pml"
#include "elections.pml"
#include "promise.pml"
#include "replication.pml"
#include "reads.pml"
#include "disk.pml"

/* Peer 0 leads term 1. Entry 0 is committed and on each disk, and makes the first VOTERS peers vote. */
inline begin() {
  entry[0].path = only(0);
  entry[0].term = 1;
  entry[0].voters = only(VOTERS) - 1;
  for (each : 0 .. TERMS) {
    sent[each].leader = NO_PEER;
    sent[each].voteFor = NO_PEER
  };
  for (each : 0 .. 2) {
    memory[each].term = 1;
    memory[each].votedFor = NO_PEER;
    memory[each].promisedTo = NO_PEER;
    copy(memory[each], disk[each])
  };
  sent[1].leader = 0;
  peer[0].role = LEADER
}

/* Drops the messages that can have no further effect, so that states that differ only in them are one. */
inline dropDeadMessages() {
  for (each : 1 .. disk[me].term - 1) {
    sent[each].stable[me] = 0;
    when(sent[each].voteFor == me && !isLed(each),
      sent[each].voteFor = NO_PEER; sent[each].isVoteSent = false)
  };
  for (each : 0 .. 2) {
    when(sent[entry[committed].term].stable[each] <= entry[committed].index, sent[entry[committed].term].stable[each] = 0)
  };
  when(reading.stage != IDLE && !isLed(reading.term), endRead())
}

proctype Member(byte me) {
  do
  :: atomic {
    !isOutOfBounds;
    if
    :: adoptTerm()
    :: campaign()
    :: collectVote()
    :: promiseVote()
    :: withdrawVote()
    :: takePromisedVote()
    :: propose()
    :: proposeConfiguration()
    :: leaveJoint()
    :: onAppend()
    :: advanceCommit()
    :: sendStableIndex()
    :: advanceCommitByPair()
    :: requestRead()
    :: onReadIndex()
    :: beginRound()
    :: answerHeartbeat()
    :: answerRead()
    :: crash()
    /* A blocked atomic sequence would let other peers in. */
    :: goto done
    fi;
    store();
    d_step { checkCommitted(); dropDeadMessages(); owedIndex = 0 };
    skip;
done:
    choice = 0;
    firstChoice = 0
  }
  od
}

init {
  atomic { begin(); run Member(0); run Member(1); run Member(2) }
}
