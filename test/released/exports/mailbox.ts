/** The released names of `comity/mailbox`. `npm run types` fails if one is gone. */
export {
  type Mailbox,
  MailboxError,
  type MailboxReason,
  type MailboxStatus,
  type MailboxStorage,
  mailbox,
  observeMailbox,
} from '../../../src/mailbox/index.js'
