/** The released names of `comity/mailbox`. `npm run types` fails if one is gone. */
export {
  hasUnsentWork,
  type Mailbox,
  MailboxError,
  type MailboxOptions,
  type MailboxReason,
  type MailboxStatus,
  type MailboxStorage,
  mailbox,
  observeMailbox,
  observeSaving,
  type SavingStatus,
  type UnsentWorkOptions,
} from '../../../src/mailbox/index.js'
