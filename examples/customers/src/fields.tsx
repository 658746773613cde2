/** MUI's widgets, tied to React Hook Form. */
import {
  Autocomplete,
  Box,
  Button,
  Checkbox,
  FormControl,
  FormControlLabel,
  FormLabel,
  MenuItem,
  Radio,
  RadioGroup,
  Slider,
  Stack,
  Switch,
  TextField,
  type TextFieldProps,
  Typography,
} from '@mui/material'
import { DatePicker, LocalizationProvider } from '@mui/x-date-pickers'
import { AdapterDayjs } from '@mui/x-date-pickers/AdapterDayjs'
import dayjs from 'dayjs'
import { type Control, Controller, type UseControllerProps, useController, useFieldArray } from 'react-hook-form'
import type { Customer } from '../server/shapes.ts'

const countries = [
  { code: 'FR', label: 'France' },
  { code: 'DE', label: 'Germany' },
  { code: 'IE', label: 'Ireland' },
  { code: 'GB', label: 'United Kingdom' },
]

/** What the form shows until its customer is loaded. */
export const blank: Customer = {
  name: '',
  email: '',
  phone: '',
  status: 'Lead',
  country: null,
  tags: [],
  renewal: null,
  creditLimit: 0,
  discount: 0,
  billing: 'Monthly',
  hasNewsletter: false,
  isKeyAccount: false,
  notes: '',
  contacts: [],
}

interface Props {
  control: Control<Customer>
  disabled: boolean
}

/** All fields of a customer. */
export function Fields({ control, disabled }: Props) {
  const props = { control, disabled }
  return (
    <Box sx={{ display: 'grid', gridTemplateColumns: { xs: '1fr', sm: '1fr 1fr' }, gap: 2 }}>
      <Text {...props} name="name" label="Name" rules={{ required: 'Enter a name' }} />
      <Text {...props} name="email" label="Email" rules={{ pattern: { value: /.@./, message: 'Enter an address' } }} />
      <Text {...props} name="phone" label="Phone" type="tel" />
      <Text {...props} name="status" label="Status" select>
        {['Lead', 'Active', 'Former'].map((status) => (
          <MenuItem key={status} value={status}>
            {status}
          </MenuItem>
        ))}
      </Text>
      <Controller
        control={control}
        name="country"
        render={({ field }) => (
          <Autocomplete
            options={countries}
            isOptionEqualToValue={(one, other) => one.code === other.code}
            value={field.value}
            onChange={(_event, country) => field.onChange(country)}
            disabled={disabled}
            renderInput={(input) => <TextField {...input} label="Country" />}
          />
        )}
      />
      <Controller
        control={control}
        name="tags"
        render={({ field }) => (
          <Autocomplete
            multiple
            options={['Export', 'Online', 'Retail', 'Wholesale']}
            value={field.value}
            onChange={(_event, tags) => field.onChange(tags)}
            disabled={disabled}
            renderInput={(input) => <TextField {...input} label="Tags" />}
          />
        )}
      />
      <LocalizationProvider dateAdapter={AdapterDayjs}>
        <Controller
          control={control}
          name="renewal"
          render={({ field }) => (
            <DatePicker
              label="Renewal"
              value={field.value ? dayjs(field.value) : null}
              onChange={(day) => field.onChange(day?.isValid() ? day.format('YYYY-MM-DD') : null)}
              disabled={disabled}
            />
          )}
        />
      </LocalizationProvider>
      <Controller
        control={control}
        name="creditLimit"
        render={({ field }) => (
          <TextField
            label="Credit limit"
            type="number"
            value={field.value}
            onChange={({ target }) => field.onChange(Number(target.value))}
            disabled={disabled}
          />
        )}
      />
      <Controller
        control={control}
        name="billing"
        render={({ field }) => (
          <FormControl disabled={disabled}>
            <FormLabel id="billing" disabled={false}>
              Billing
            </FormLabel>
            <RadioGroup row aria-labelledby="billing" {...field}>
              <FormControlLabel control={<Radio />} value="Monthly" label="Monthly" />
              <FormControlLabel control={<Radio />} value="Yearly" label="Yearly" />
            </RadioGroup>
          </FormControl>
        )}
      />
      <Controller
        control={control}
        name="discount"
        render={({ field }) => (
          <FormControl disabled={disabled} sx={{ px: 1 }}>
            <FormLabel disabled={false}>Discount: {field.value} %</FormLabel>
            <Slider aria-label="Discount" max={30} {...field} disabled={disabled} />
          </FormControl>
        )}
      />
      <Controller
        control={control}
        name="hasNewsletter"
        render={({ field: { value, ...field } }) => (
          <FormControlLabel label="Newsletter" control={<Checkbox {...field} checked={value} />} disabled={disabled} />
        )}
      />
      <Controller
        control={control}
        name="isKeyAccount"
        render={({ field: { value, ...field } }) => (
          <FormControlLabel label="Key account" control={<Switch {...field} checked={value} />} disabled={disabled} />
        )}
      />
      <Text {...props} name="notes" label="Notes" multiline minRows={3} sx={{ gridColumn: '1 / -1' }} />
      <Contacts {...props} />
    </Box>
  )
}

function Text({ control, name, rules = {}, ...props }: Props & UseControllerProps<Customer> & TextFieldProps) {
  const { field, fieldState } = useController({ control, name, rules })
  const { ref, ...input } = field
  return (
    <TextField {...input} inputRef={ref} error={fieldState.invalid} helperText={fieldState.error?.message} {...props} />
  )
}

function Contacts(props: Props) {
  const { fields, append, remove } = useFieldArray({ control: props.control, name: 'contacts' })
  return (
    <Stack spacing={2} sx={{ gridColumn: '1 / -1' }}>
      <Typography variant="h6" component="h2">
        Contacts
      </Typography>
      {fields.map(({ id }, row) => (
        <Stack key={id} direction="row" spacing={1}>
          <Text
            {...props}
            name={`contacts.${row}.name`}
            label={`Contact ${row + 1}`}
            rules={{ required: 'Enter a name' }}
            fullWidth
          />
          <Text {...props} name={`contacts.${row}.role`} label={`Role ${row + 1}`} fullWidth />
          <Button
            aria-label={`Remove contact ${row + 1}`}
            onClick={() => remove(row)}
            disabled={props.disabled}
            sx={{ flexShrink: 0 }}
          >
            Remove
          </Button>
        </Stack>
      ))}
      <Button onClick={() => append({ name: '', role: '' })} disabled={props.disabled} sx={{ alignSelf: 'start' }}>
        Add a contact
      </Button>
    </Stack>
  )
}
