import { type ParseArgsConfig, parseArgs } from 'node:util'

/** A mistake in what the user typed. The program prints its message alone, without a stack. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

/** Reads the options of a command. Throws `UsageError` for an unknown option or a missing value. */
export function readFlags<T extends NonNullable<ParseArgsConfig['options']>>(
  command: string,
  args: readonly string[],
  options: T,
): ReturnType<typeof parseArgs<{ options: T; strict: true; allowPositionals: false }>>['values'] {
  return readArguments(command, args, options, false).values
}

/** Like `readFlags`, and with `allowPositionals` also returns the arguments that are no options. */
export function readArguments<T extends NonNullable<ParseArgsConfig['options']>>(
  command: string,
  args: readonly string[],
  options: T,
  allowPositionals: boolean,
): ReturnType<typeof parseArgs<{ options: T; strict: true; allowPositionals: boolean }>> {
  try {
    return parseArgs({ args: [...args], options, strict: true, allowPositionals })
  } catch (error) {
    // Node adds advice after the first sentence that does not fit here.
    // An argument without its flag is repeated, and may be a URL with a password.
    const [sentence = ''] = String((error as Error).message)
      .replace(/:\/\/.*@/s, '://***@')
      .split(/\.\s/)
    throw new UsageError(`${sentence}. See comity ${command} --help`)
  }
}

/** What to print for an error: for a fault of the program with its stack, so that it can be reported. */
export function explain(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const { code, message, port, syscall } = error as NodeJS.ErrnoException & { port?: number }
  // Node's TCP servers fail in `listen`, its UDP sockets in `bind`.
  const option = syscall === 'bind' ? '--stun or STUN' : '--port or PORT'
  if (code === 'EADDRINUSE') return `port ${port} is taken: choose another one by ${option}`
  if (code === 'EACCES' && port !== undefined)
    return `port ${port} is not allowed for this user: choose one from 1024 on by ${option}`
  const isMistake = error instanceof UsageError || code !== undefined
  return isMistake ? message : (error.stack ?? message)
}
