/** When two names are the same. */

/** A name as it is stored: without outer or double spaces, and with one spelling of each accent. Empty if nothing of it shows. */
export function tidyName(name: string): string {
  const tidy = name.replace(/\s+/g, ' ').trim().normalize()
  return nameKey(tidy) ? tidy : ''
}

/** Equal for names that differ only by case, width, invisible marks, or the apostrophe and hyphen of a keyboard. */
export function nameKey(name: string): string {
  return name
    .replace(/[’‘ʼ´`]/g, "'")
    .normalize('NFKC')
    .replace(/[\p{Default_Ignorable_Code_Point}\p{Cc}\u2800]/gu, '')
    .replace(/\p{Pd}/gu, '-')
    .replace(/\s+/g, ' ')
    .trim()
    .toUpperCase()
    .normalize()
}
