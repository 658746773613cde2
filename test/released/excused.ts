import type { Release } from './builds.js'

/** Tests that the tables of a release's manual are complete. Each later addition fails them. */
const otherErrors = {
  'test/recipes/errors.test.ts: has each error class that another entry exports, with its entry, code and fields':
    'It allows no further error class or field, such as `MailboxError` and its `refusal`.',
}
const coreErrors = {
  'test/recipes/errors-and-limits.test.ts: has every error class with its code and fields, and every code':
    'It allows no further error class, and `UnsentWorkError` is one.',
}
const refusals = {
  'test/recipes/mailbox-server.test.ts: the tables have each limit and refusal':
    'It allows no further limit or refusal, such as `writes`.',
}

/**
 * The tests of a release that fail with today's sources, as `FILE: TITLE`, each with its reason. A test belongs here
 * only if a later release has contradicted it, or if it looks at more than a program can rely on.
 */
export const excused: Partial<Record<Release, Readonly<Record<string, string>>>> = {
  '0.4.0': {
    'test/recipes/barriers.test.ts: an arrival ends with a reload or leave()':
      'Since 0.5.0 the arrival of a user outlives a reload.',
    'test/recipes/reducer.test.ts: offers the state of a checkpoint that a merge has left out':
      'Since 0.5.0 the merge has the actions of that checkpoint, so no state is left to offer.',
    'test/recipes/reference.test.ts: has every error class with its code and fields, and every code':
      'It allows no further field, and 0.5.0 has added `outcomeUnknown`.',
  },
  '0.5.0': {
    'test/recipes/errors.test.ts: has each error class that another entry exports, with its entry, code and fields':
      'It allows no further entry with errors, and `comity/guests` is one.',
    'test/recipes/reducer.test.ts: the state of a game that could not be merged is offered':
      'It deletes the game, and the actions of a deleted game now go into `dropped`.',
    'test/recipes/reference.test.ts: has every error class with its code and fields, and every code':
      'It allows no further error class, and `RemovedError` is one.',
  },
  '0.6.0': {
    ...otherErrors,
    'test/recipes/errors-and-limits.test.ts: has every error class with its code and fields, and every code':
      'It allows no further error class, and `RemovedError` is one.',
  },
  '0.7.0': {
    ...otherErrors,
    'test/recipes/errors-and-limits.test.ts: has every error class with its code and fields, and every code':
      'It allows no further field, and `RemovedError` has gained `reason`.',
  },
  '0.8.0': { ...otherErrors, ...coreErrors },
  '0.9.0': { ...otherErrors, ...coreErrors },
  '0.10.0': { ...otherErrors, ...coreErrors },
  '0.11.0': { ...otherErrors, ...coreErrors, ...refusals },
  '0.12.0': {
    ...otherErrors,
    ...refusals,
    'test/recipes/logout.test.ts: logs out only after 1 MB has gone over a slow line':
      'It delays each upload by 20 s and allows only one. Since 0.13.0 a small copy follows the first large one.',
  },
  '0.13.0': { ...otherErrors, ...refusals },
  '0.14.0': {
    ...otherErrors,
    ...refusals,
    'test/recipes/app.test.ts: the bar speaks another language':
      'It allows no further button, and a new room offers "I have a link".',
    'test/scenario/bar.test.ts: shows one conflict at a time, with both whole values and no author':
      'Of a long text the bar now shows the place that differs.',
    'test/scenario/bar.test.ts: shows a key and a record in words, without a time, a UUID or JSON':
      'Of a record the bar now shows the fields that differ.',
  },
}
