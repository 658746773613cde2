import type { RecordState } from 'comity/records'
import { useEffect } from 'react'
import type { FieldPath, UseFormReturn } from 'react-hook-form'
import type { Customer } from '../server/shapes.ts'
import { ApiError } from './api.ts'

/** Marks the field that the backend has refused. All marks end with the draft. */
export function useMarks({ error, draft }: RecordState, form: UseFormReturn<Customer>): void {
  useEffect(() => {
    if (!(error instanceof ApiError) || !error.refusal.field) return
    const { field, value, message } = error.refusal
    const member = /^contacts\.\d+\.(name|role)$/.exec(field)?.[1] as 'name' | 'role' | undefined
    if (!member) return form.setError(field as FieldPath<Customer>, { message })
    // A save also has the rows that others have added, so the backend's number of a row need not be the form's.
    const row = form.getValues('contacts').findIndex((contact) => contact[member] === value)
    if (row >= 0) form.setError(`contacts.${row}.${member}`, { message })
  }, [error, form])
  useEffect(() => {
    if (!draft) form.clearErrors()
  }, [draft, form])
}
