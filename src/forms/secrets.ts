/** Which controls hold passwords, card numbers and one-time codes. */
import { type Control, isTyped } from './controls.js'

/** The words of a name or an id that mean a secret, with a space on each side of each word. */
const secretWords =
  / (cvc|cvv|csc|t?otp|mfa|pwd|pass ?(word|wd|code|phrase)|(credit|debit) ?card(?= $)|(cc|(credit|debit)? ?card) ?(number|num|no|nr)|(security|verification|one ?time) ?code) /

/** The name that a control had as a secret. It stays one under that name, since "Show password" changes its type. */
const secretNames = new WeakMap<Control, string>()

export const wasSecret = (control: Control): boolean => secretNames.has(control)

/**
 * `places` collects the places of a form's secrets, since an app may also show a password by putting a text field in
 * its place. `name`: the control's name, or its key if it has none.
 */
export function isSecret(control: Control, name: string, place: string, places: Set<string>): boolean {
  const autocomplete = control.getAttribute('autocomplete') ?? ''
  if (control.type === 'password' || /\b(cc-|one-time-code|\w+-password)/i.test(autocomplete)) {
    secretNames.set(control, name)
    places.add(place)
  }
  return secretNames.get(control) === name || places.has(place)
}

/** True for a field such as `cardNumber` or `user[otp]`. A box named `showPassword` holds no secret. */
export function isNamedAsSecret(control: Control): boolean {
  return isTyped(control) && [control.name, control.id].some(isSecretName)
}

export function isSecretName(name: string): boolean {
  return secretWords.test(` ${name.replace(/([a-z])(?=[A-Z])|[^a-zA-Z]+/g, '$1 ').toLowerCase()} `)
}
