/** The answer to a mailbox request, as a Worker's `Response`. */
import type { MailboxAnswer } from '../signaling/mailbox/handler.js'

/** A download is sent in pieces of this many bytes, to see that it moves. The slowest line takes 52 s for one. */
const pieceBytes = 256 * 1024
/** A download may stand still for this many times `stalledMs`, since the buffers on its way hide a slow line's progress. */
const downloadPatience = 4

/** The runtime's own stream. A write resolves when its bytes are taken, and rejects when the client is gone. */
declare const FixedLengthStream: new (bytes: number) => TransformStream<Uint8Array, Uint8Array>

/** Ends the answer when its copy is sent, or when its client is gone or has stopped reading. */
export function responseOf({ status, headers, head, copy, end }: MailboxAnswer, stalledMs: number): Response {
  if (!copy) {
    end()
    return new Response(head, { status, headers })
  }
  const line = new TextEncoder().encode(head)
  const { readable, writable } = new FixedLengthStream(line.length + copy.length)
  void send(writable.getWriter(), [line, copy], downloadPatience * stalledMs).then(end)
  return new Response(readable, { status, headers })
}

async function send(
  writer: WritableStreamDefaultWriter<Uint8Array>,
  parts: Uint8Array[],
  pieceMs: number,
): Promise<void> {
  // A stalled write keeps this buffer in memory, and not the whole copy.
  const buffer = new Uint8Array(Math.min(pieceBytes, Math.max(...parts.map(({ length }) => length))))
  try {
    for (const part of parts) {
      for (let at = 0; at < part.length; at += pieceBytes) {
        const piece = part.subarray(at, at + pieceBytes)
        buffer.set(piece)
        await within(pieceMs, writer.write(buffer.subarray(0, piece.length)))
      }
    }
    await within(pieceMs, writer.close())
  } catch (error) {
    writer.abort(error).catch(() => {})
  }
}

function within(ms: number, step: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('the download has stalled')), ms)
    void step.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}
