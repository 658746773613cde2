/* The three properties, and the reports of what a search has reached. */

/* Spin prints the expression of a failed assertion, so each property has a variable with its name. */
hidden byte oneLeaderInTerm, noCommittedEntryLost, noStaleRead;
#define check(property, condition) property = (!CHECKS_##property || (condition)); assert(property)

/* Prints the name the first time that the condition holds here. It changes no state. */
#define witness(name, condition) when(condition, c_code { static int seen; if (!seen) puts("reached " #name); seen = 1; })

inline checkNewLeader() {
  check(oneLeaderInTerm, myLeader == NO_PEER)
}

/* All commits lie on one path. */
inline noteCommit(e) {
  check(noCommittedEntryLost, contains(e, committed) || contains(committed, e));
  committed = larger(committed, e)
}

/* After each step: a disk has all that is committed, and so does each leader from the term of the last commit on. */
#define isKeptBy(p) (!leads(p) || memory[p].term < entry[committed].term || contains(memory[p].log, committed))
#define isStoredBy(p) contains(disk[p].log, committed)
inline checkCommitted() {
  check(noCommittedEntryLost, isKeptBy(0) && isKeptBy(1) && isKeptBy(2));
  check(noCommittedEntryLost, isStoredBy(0) || isStoredBy(1) || isStoredBy(2))
}

/* The index of a read covers all that was committed at any peer when the read began. */
inline checkRead(answer) {
  check(noStaleRead, answer >= reading.mustSee)
}
