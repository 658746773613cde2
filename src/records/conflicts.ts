/** The questions of a draft, as the banner and the app get them. */
import { type Draft, isProse, questionsOf } from './draft.js'
import { isRows } from './paths.js'
import { idOf } from './rows.js'
import { withoutSecrets } from './secrets.js'
import type { FieldConflict } from './types.js'
import { eachChange } from './walk.js'

export function conflictsOf(draft: Draft): FieldConflict[] {
  const { values, earlier = {}, withRows = {}, withoutRows = {}, doubts = {}, secrets } = draft
  return Object.entries(questionsOf(draft)).map(([field, theirs]) => {
    // A question is on the screen, so it shows no secret.
    const open = (value: unknown): unknown => {
      const rest = withoutSecrets({ [field]: value }, secrets)
      return field in rest ? rest[field] : value && '••••'
    }
    const isOwn = field in earlier
    if (!isOwn && field in withRows) {
      const rows: unknown[] = []
      eachChange(theirs, withoutRows[field], ({ base }) => rows.push(base))
      return { field, reason: 'rows', theirs: open(rows), mine: [], isOwn, mayKeepBoth: false }
    }
    const { reason = 'overlap', rows } = (!isOwn && doubts[field]) || {}
    const part = (value: unknown): unknown =>
      open(rows && isRows(value) ? value.filter((row) => rows.includes(idOf(row))) : value)
    const mayKeepBoth = isProse(theirs, values[field], [field], draft)
    return { field, reason, theirs: part(theirs), mine: part(values[field]), isOwn, mayKeepBoth }
  })
}
