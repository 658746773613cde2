/** MUI's widgets, tied to React Hook Form. */
import {
  Autocomplete,
  Box,
  Checkbox,
  FormControl,
  FormControlLabel,
  FormLabel,
  MenuItem,
  Radio,
  RadioGroup,
  Slider,
  Switch,
  TextField,
} from '@mui/material'
import { Controller } from 'react-hook-form'
import type { Customer } from '../server/shapes.ts'
import { Contacts } from './contacts.tsx'
import { type FormProps, Text } from './text.tsx'

const countries = [
  { code: 'FR', label: 'France' },
  { code: 'DE', label: 'Germany' },
  { code: 'IE', label: 'Ireland' },
  { code: 'GB', label: 'United Kingdom' },
]

/** A new customer, and what the form shows until another one is loaded. */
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

/** All fields of a customer. */
export function Fields({ control, disabled }: FormProps) {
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
      {/* Comity stops a save while the browser's own date field has half a date, or one such as 31 June. */}
      <Text
        {...props}
        name="renewal"
        label="Renewal"
        type="date"
        parse={(text) => text || null}
        rules={{ pattern: { value: /^[12]\d{3}-/, message: 'Enter a date with its whole year' } }}
        // Comity's red outline would strike the label through.
        slotProps={{ inputLabel: { shrink: true, sx: { bgcolor: 'background.default' } } }}
      />
      <Text
        {...props}
        name="creditLimit"
        label="Credit limit"
        type="number"
        parse={(text) => (text ? Number(text) : null)}
        rules={{ required: 'Enter an amount', min: { value: 0, message: 'Enter 0 or more' } }}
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
