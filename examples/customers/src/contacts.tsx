import { Box, Button, IconButton, Stack, Typography } from '@mui/material'
import { useFieldArray } from 'react-hook-form'
import { type FormProps, Text } from './text.tsx'

const arrow = { width: 40, height: 40 }

/** Rows that she can add, move and remove. */
export function Contacts(props: FormProps) {
  const { control, disabled } = props
  // The `id` in `fields` is only a key for React. The form's values keep the backend's id, which a new row lacks.
  const { fields, append, move, remove } = useFieldArray({ control, name: 'contacts' })
  return (
    <Stack spacing={2} sx={{ gridColumn: '1 / -1' }}>
      <Typography variant="h6" component="h2">
        Contacts
      </Typography>
      {fields.map(({ id }, row) => (
        <Box
          key={id}
          sx={{ display: 'grid', gridTemplateColumns: { xs: '1fr 1fr', sm: '1fr 1fr auto' }, columnGap: 1 }}
        >
          <Text
            {...props}
            name={`contacts.${row}.name`}
            label={`Contact ${row + 1}`}
            rules={{ required: 'Enter a name' }}
          />
          <Text {...props} name={`contacts.${row}.role`} label={`Role ${row + 1}`} />
          <Stack
            direction="row"
            sx={{ gridColumn: { xs: '1 / -1', sm: 'auto' }, placeSelf: 'start end', pt: { sm: 1 } }}
          >
            <IconButton
              aria-label={`Move contact ${row + 1} up`}
              onClick={() => move(row, row - 1)}
              disabled={disabled || row === 0}
              sx={arrow}
            >
              ↑
            </IconButton>
            <IconButton
              aria-label={`Move contact ${row + 1} down`}
              onClick={() => move(row, row + 1)}
              disabled={disabled || row === fields.length - 1}
              sx={arrow}
            >
              ↓
            </IconButton>
            <Button aria-label={`Remove contact ${row + 1}`} onClick={() => remove(row)} disabled={disabled}>
              Remove
            </Button>
          </Stack>
        </Box>
      ))}
      <Button onClick={() => append({ name: '', role: '' })} disabled={disabled} sx={{ alignSelf: 'start' }}>
        Add a contact
      </Button>
    </Stack>
  )
}
