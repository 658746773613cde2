/** An autocomplete's select has only the options that are chosen, so a page lacks those of a colleague and of her draft. */
import type { Choice } from '../records/draft.js'
import { isPrivate } from '../records/form/controls.js'
import { isOfChooser, shapeOf } from './names.js'
import { controlsOf } from './read.js'

const selectsOf = (form: HTMLFormElement): HTMLSelectElement[] =>
  controlsOf(form).flatMap((one) =>
    one.localName === 'select' && !isOfChooser(one) && !isPrivate(one, new Set())
      ? [one as Element as HTMLSelectElement]
      : [],
  )

const has = ({ options }: HTMLSelectElement, value: string): boolean => [...options].some((one) => one.value === value)

export function chosenIn(form: HTMLFormElement): Choice[] {
  return selectsOf(form).flatMap(({ name, selectedOptions }) =>
    [...selectedOptions].map(({ value, text }): Choice => [shapeOf(name), value, text]),
  )
}

/** Those choices that a select of this form lacks, or that have no select in it. */
export function lackingIn(form: HTMLFormElement, choices: readonly Choice[]): Choice[] {
  const selects = selectsOf(form)
  return choices.filter(([shape, value]) => {
    const own = selects.filter(({ name }) => shapeOf(name) === shape)
    return own.length === 0 || own.some((select) => !has(select, value))
  })
}

/** Adds these options to the selects that lack them, without choosing one. */
export function offer(form: HTMLFormElement, choices: readonly Choice[]): void {
  for (const select of choices.length > 0 ? selectsOf(form) : []) {
    const { selectedIndex, name } = select
    for (const [shape, value, text] of choices)
      if (shape === shapeOf(name) && !has(select, value)) select.add(new Option(text, value))
    // A select without a choice takes its first option.
    if (selectedIndex < 0) select.selectedIndex = -1
  }
}
