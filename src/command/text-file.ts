/** The lines of a file that an operator has saved, with any editor or shell. No message repeats its content. */

/**
 * Takes UTF-8, and UTF-16 with a byte order mark, which Windows PowerShell writes. For other bytes it throws an `Error`
 * that names the line and the likely encoding, and ends with `remedy`.
 */
export function linesOf(bytes: Buffer, remedy: string): string[] {
  if (/^(fffe0000|0000feff)/.test(bytes.toString('hex', 0, 4))) throw new Error(`the file is UTF-32: ${remedy}`)
  const mark = bytes.toString('hex', 0, 2)
  const encoding = mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : 'utf-8'
  const lines = new TextDecoder(encoding).decode(bytes).split(/\r\n|[\r\n]/)
  for (const [i, line] of lines.entries()) {
    const fault = faultOf(line, encoding !== 'utf-8')
    if (fault !== null) throw new Error(`line ${i + 1} ${fault}: ${remedy}`)
  }
  return lines
}

/** The fault of a line that another program has appended to a file of Windows PowerShell. */
export const notUtf16 = 'is not UTF-16, although the file begins with its byte order mark'

function faultOf(line: string, isUtf16: boolean): string | null {
  if (line.includes('\0')) return 'has zero bytes, as UTF-16 without a byte order mark has'
  if (!line.includes('\uFFFD')) return null
  return isUtf16 ? notUtf16 : 'is not UTF-8, and may be Windows-1252 ("ANSI")'
}
