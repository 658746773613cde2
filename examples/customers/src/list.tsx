import {
  Button,
  Chip,
  type ChipProps,
  Link,
  Stack,
  Table,
  TableBody,
  TableCell,
  TableHead,
  TableRow,
  Typography,
} from '@mui/material'
import { useObservable } from 'comity/react'
import type { DraftState } from 'comity/records'
import { Link as RouterLink, useLoaderData } from 'react-router'
import type { Summary } from '../server/shapes.ts'
import { customers } from './records.ts'

const drafts: Record<DraftState, ChipProps> = {
  unsaved: { label: 'Your draft', variant: 'outlined' },
  saving: { label: 'Saving…', variant: 'outlined' },
  waiting: { label: 'Waits to be sent', color: 'secondary', variant: 'outlined' },
  login: { label: 'Waits to be sent', color: 'secondary', variant: 'outlined' },
  refused: { label: 'Save refused', color: 'error' },
  conflict: { label: 'Needs your answer', color: 'error' },
  unconfirmed: { label: 'Needs your answer', color: 'error' },
}

/** The company's customers, and who is on which. */
export function ListPage() {
  const list = useLoaderData<Summary[]>()
  return (
    <>
      <Stack component="header" direction="row" sx={{ flexWrap: 'wrap', alignItems: 'center', gap: 1, mb: 1 }}>
        <Typography variant="h5" component="h1" sx={{ width: { xs: 1, sm: 'auto' }, mr: 'auto' }}>
          Customers
        </Typography>
        <Button component={RouterLink} to="/customers/new" variant="contained">
          New customer
        </Button>
        <Activity id="new" />
      </Stack>
      <Table size="small" sx={{ 'td, th': { px: 1 }, '.MuiChip-root': { m: 0.25 } }}>
        <TableHead>
          <TableRow>
            <TableCell>Name</TableCell>
            <TableCell>Status</TableCell>
            <TableCell width="35%">Open now</TableCell>
          </TableRow>
        </TableHead>
        <TableBody>
          {list.map(({ id, name, status }) => (
            <TableRow key={id}>
              <TableCell>
                <Link component={RouterLink} to={`/customers/${id}`}>
                  {name}
                </Link>
              </TableCell>
              <TableCell>{status}</TableCell>
              <TableCell>
                <Activity id={id} />
              </TableCell>
            </TableRow>
          ))}
        </TableBody>
      </Table>
    </>
  )
}

function Activity({ id }: { id: string }) {
  const { editor, viewers = [], draft } = useObservable(customers.observe()).get(id) ?? {}
  return (
    <>
      {editor && <Chip size="small" color="primary" label={`${editor.name} is editing`} />}
      {viewers.map(({ user, name }) => (
        <Chip key={user} size="small" label={name} />
      ))}
      {draft && <Chip size="small" {...drafts[draft]} />}
    </>
  )
}
