/** A field and its value as a person can read them. */

export function nameInWords(field: string): string {
  const words = field
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .replace(/[\][_#*.-]+/g, ' ')
    .trim()
    .toLowerCase()
  return words.charAt(0).toUpperCase() + words.slice(1)
}

/** A list of objects has a line for each. Their ids mean nothing to a person. */
export function inWords(value: unknown): string {
  if (typeof value === 'boolean') return value ? 'Yes' : 'No'
  if (value instanceof Date) return value.toLocaleString()
  if (typeof value !== 'object' || value === null) return `${value ?? ''}` || '(empty)'
  const entries = Object.entries(value).filter(([, one]) => one !== null && one !== '')
  const parts = entries.filter(([name]) => name !== 'id' || entries.length === 1).map(([, one]) => one)
  const hasRows = Array.isArray(value) && parts.some((one) => typeof one === 'object')
  return parts.map(inWords).join(hasRows ? '\n' : ', ') || '(empty)'
}
