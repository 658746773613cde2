import { Button, Stack, Typography } from '@mui/material'
import { RecordBanner, useRecord } from 'comity/records/react'
import { useEffect } from 'react'
import { useForm } from 'react-hook-form'
import { useNavigate, useParams } from 'react-router'
import type { Customer } from '../server/shapes.ts'
import { api } from './api.ts'
import { blank, Fields } from './fields.tsx'
import { useMarks } from './marks.ts'
import { customers } from './records.ts'

/** One customer's form, with Save and Cancel. */
export function CustomerPage() {
  const { id = '' } = useParams()
  const navigate = useNavigate()
  const form = useForm<Customer>({ defaultValues: blank })
  const record = useRecord(customers, id, form)
  useMarks(record, form)
  const disabled = !record.mayEdit
  // A new customer gets its id from the backend, which can be long after her press of Save.
  useEffect(() => {
    if (record.id !== id) navigate(`/customers/${record.id}`, { replace: true })
  }, [record.id, id, navigate])

  async function remove(): Promise<void> {
    if (!confirm('Delete this customer?')) return
    await api.delete(id)
    customers.deleted(id)
    navigate('/')
  }

  return (
    <Stack component="form" spacing={2} onSubmit={form.handleSubmit(record.save)} noValidate>
      <Typography variant="h5" component="h1">
        {id === 'new' ? 'New customer' : `Customer ${id}`}
      </Typography>
      <RecordBanner record={record} />
      <Fields control={form.control} disabled={disabled} />
      <Stack direction="row" spacing={1} useFlexGap>
        <Button type="submit" variant="contained" disabled={disabled}>
          Save
        </Button>
        <Button onClick={record.discard} disabled={disabled}>
          Cancel
        </Button>
        {id !== 'new' && (
          <Button
            color="error"
            onClick={() => remove().catch(({ message }) => alert(message))}
            disabled={disabled}
            sx={{ ml: 'auto' }}
          >
            Delete
          </Button>
        )}
      </Stack>
    </Stack>
  )
}
