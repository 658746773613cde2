/** The guide's field for React Hook Form and MUI, with the real libraries. */
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { build } from 'esbuild'
import { builtLibrary } from '../../scripts/built-library.js'
import { root } from '../../scripts/tree.js'
import { blockOf } from '../recipes/blocks.js'
import { expect, test } from './kit.js'

const app = `${blockOf('docs/guide/forms.md', 'SharedField').text}
  import { Button, MenuItem, Stack } from '@mui/material'
  import { RoomProvider } from 'comity/react'
  import { StrictMode, useState } from 'react'
  import { createRoot } from 'react-dom/client'
  import { FormProvider, useForm } from 'react-hook-form'

  function Order() {
    const form = useForm()
    const [sent, setSent] = useState('')
    async function lookUp() {
      await new Promise((resolve) => setTimeout(resolve))
      form.setValue('address', { town: 'Leeds' })
      form.setValue('size', 'small')
    }
    return (
      <FormProvider {...form}>
        <Stack component="form" spacing={2} onSubmit={form.handleSubmit((values) => setSent(JSON.stringify(values)))}>
          <SharedField name="customer" label="Customer" />
          <SharedField name="size" label="Size" select>
            <MenuItem value="small">Small</MenuItem>
            <MenuItem value="large">Large</MenuItem>
          </SharedField>
          <SharedField name="address.town" label="Town" />
          <Button onClick={() => form.setValue('customer', 'Cash sale')}>Cash</Button>
          <Button onClick={lookUp}>Look up</Button>
          <Button onClick={() => form.reset()}>Reset</Button>
          <Button type="submit">Send</Button>
          <output>{sent}</output>
        </Stack>
      </FormProvider>
    )
  }

  createRoot(document.querySelector('main')).render(<StrictMode><RoomProvider name="orders"><Order /></RoomProvider></StrictMode>)`

const field = (page: Page, name: string) => page.getByRole('textbox', { name })
const press = (page: Page, name: string) => page.getByRole('button', { name }).click()

test('two people share a form of React Hook Form: typing, a Select of MUI, and setValue', async ({ context }) => {
  const { outputFiles } = await build({
    stdin: { contents: app, loader: 'tsx', resolveDir: root },
    tsconfig: join(root, 'tsconfig.json'),
    jsx: 'automatic',
    format: 'esm',
    conditions: ['development'],
    bundle: true,
    write: false,
    plugins: [await builtLibrary()],
  })
  const body =
    '<!doctype html><link rel="icon" href="data:,"><main></main><script type="module" src="/order.js"></script>'
  await context.route('**/order.html', (route) => route.fulfill({ contentType: 'text/html', body }))
  await context.route('**/order.js', (route) =>
    route.fulfill({ contentType: 'text/javascript', body: outputFiles[0]?.text ?? '' }),
  )
  const errors: string[] = []
  const [ann, ben] = [await context.newPage(), await context.newPage()]
  for (const page of [ann, ben]) {
    page.on('pageerror', ({ message }) => errors.push(message))
    page.on('console', (message) => /error|warning/.test(message.type()) && errors.push(message.text()))
    await page.goto('/order.html')
  }

  // She types in the middle of her text, while he chooses a size.
  await field(ann, 'Customer').fill('Mill Ltd')
  for (const _ of ' Ltd') await ann.keyboard.press('ArrowLeft')
  await ben.getByRole('combobox').click()
  await ben.getByRole('option', { name: 'Large' }).click()
  await ann.keyboard.type(' & Sons')
  await expect(field(ben, 'Customer')).toHaveValue('Mill & Sons Ltd')
  await expect(field(ben, 'Customer')).toBeDisabled()
  for (const page of [ann, ben]) await expect(page.getByRole('combobox')).toHaveText('Large')

  await press(ben, 'Send')
  await expect(ben.locator('output')).toHaveText('{"customer":"Mill & Sons Ltd","size":"large","address":{"town":""}}')
  await expect(ann.getByRole('combobox')).toBeEnabled()
  await press(ann, 'Look up')
  await expect(field(ben, 'Town')).toHaveValue('Leeds')
  await expect(ben.getByRole('combobox')).toHaveText('Small')
  await expect(field(ben, 'Customer')).toBeEnabled()
  await press(ben, 'Cash')
  await expect(field(ann, 'Customer')).toHaveValue('Cash sale')

  // Neither a reset nor a new page writes its defaults.
  await press(ben, 'Reset')
  await ann.reload()
  for (const page of [ann, ben]) {
    await expect(field(page, 'Customer')).toHaveValue('Cash sale')
    await expect(field(page, 'Town')).toHaveValue('Leeds')
    await expect(page.getByRole('combobox')).toHaveText('Small')
    await press(page, 'Send')
    await expect
      .poll(async () => JSON.parse((await page.locator('output').innerText()) || '{}'))
      .toEqual({ customer: 'Cash sale', size: 'small', address: { town: 'Leeds' } })
  }
  expect(errors).toEqual([])
})
