import { TextField, type TextFieldProps } from '@mui/material'
import { type Control, type UseControllerProps, useController } from 'react-hook-form'
import type { Customer } from '../server/shapes.ts'

export interface FormProps {
  control: Control<Customer>
  disabled: boolean
}

type Props = FormProps & UseControllerProps<Customer> & TextFieldProps & { parse?: (text: string) => unknown }

/** A field that shows its error. `parse` makes the form's value of its text. */
export function Text({ control, name, rules = {}, parse = String, ...props }: Props) {
  const { field, fieldState } = useController({ control, name, rules })
  return (
    <TextField
      name={name}
      value={field.value ?? ''}
      onChange={({ target }) => field.onChange(parse(target.value))}
      onBlur={field.onBlur}
      inputRef={field.ref}
      error={fieldState.invalid}
      helperText={fieldState.error?.message}
      {...props}
    />
  )
}
