/** A secret is never stored or shared, whether she has typed it or the record has it. */
import { isSecretName } from '../forms/secrets.js'
import { type Draft, mapParts } from './draft.js'
import { isIndex, isRows } from './paths.js'
import { idOf, pairRows } from './rows.js'
import { isAlike, isGroup, mapFields, only, type Values } from './values.js'

/** `secrets` has the shapes of the form's secret controls. The result is the same object if it has no secret. */
export function withoutSecrets(values: Values, secrets: readonly string[] = []): Values {
  const isNamed = new Map<string, boolean>()
  function strip(one: unknown, shape: string): unknown {
    if (!isGroup(one) && !Array.isArray(one)) return one
    let isChanged = false
    const entries: [string, unknown][] = []
    for (const [name, member] of Object.entries(one)) {
      const key = isIndex(name) ? '*' : name
      const below = shape ? `${shape}.${key}` : key
      if (!isNamed.has(below)) isNamed.set(below, isSecretName(key))
      // A box named `showPassword` holds no secret, and a group named `creditCard` has its own members judged.
      const isSecret =
        secrets.includes(below) || (isNamed.get(below) && typeof member !== 'boolean' && !isGroup(member))
      const open = isSecret ? undefined : strip(member, below)
      if (!isSecret) entries.push([name, open])
      isChanged ||= open !== member
    }
    if (!isChanged) return one
    return Array.isArray(one) ? entries.map(([, member]) => member) : Object.fromEntries(entries)
  }
  return strip(values, '') as Values
}

/** What the browser stores of a draft. Only its own page sends a save that changes a secret, since the rest is half a save. */
export function storedOf(draft: Draft): Draft {
  let lacksSecrets = false
  const open = mapParts(draft, (values) => {
    const part = withoutSecrets(values, draft.secrets)
    lacksSecrets ||= part !== values
    return part
  })
  const { fault } = draft
  if (!lacksSecrets && !fault?.mayHaveSecret && !draft.needsPage) return draft
  const plain = fault?.mayHaveSecret && { fault: { state: fault.state, message: 'The server has refused the save.' } }
  return {
    ...open,
    lacksSecrets,
    ...plain,
    ...(savesSecret(draft) && { due: undefined, typed: undefined, fault: undefined }),
  }
}

/** True if no other page can send what is due. */
export function savesSecret({ base, due, secrets, needsPage }: Draft): boolean {
  if (!due) return false
  if (needsPage) return true
  const old = only(base, Object.keys(due))
  return !isAlike(filled(withoutSecrets(due, secrets), old, withoutSecrets(old, secrets)), due)
}

/** A stored draft with the secrets of the record, so that no save erases those. */
export function withSecretsOf(saved: Values, draft: Draft): Draft {
  if (!draft.lacksSecrets) return draft
  const bare = withoutSecrets(saved, draft.secrets)
  const whole = mapParts(draft, (part) => only(filled(part, saved, bare), Object.keys(part)))
  return {
    ...whole,
    base: filled(draft.base, saved, bare),
    values: filled(draft.values, saved, bare),
    lacksSecrets: false,
  }
}

/** What another tab has stored, with the secrets that she has typed in this page. */
export function withOwnSecrets(stored: Draft, own: Draft): Draft {
  const fill = (part: 'base' | 'values'): Values =>
    filled(stored[part], own[part], withoutSecrets(own[part], own.secrets))
  return { ...stored, base: fill('base'), values: fill('values') }
}

/** Adds to `open` what `whole` has and `bare` lacks. */
function filled<T>(open: T, whole: unknown, bare: unknown): T {
  if (whole === bare) return open
  if (isRows(open) && isRows(whole) && isRows(bare)) {
    const places = pairRows(open, bare, 'new')
    return open.map((row, at) => filled(row, whole[places[at] ?? -1], bare[places[at] ?? -1])) as T
  }
  if (!isGroup(open) || !isGroup(whole) || !isGroup(bare) || idOf(open) !== idOf(bare))
    return isAlike(open, bare) ? (whole as T) : open
  const secrets = Object.keys(whole).filter((name) => !(name in bare))
  return { ...only(whole, secrets), ...mapFields(open, (one, name) => filled(one, whole[name], bare[name])) } as T
}
