import process from 'node:process'
import { readConfigureGlobal } from 'fast-check'
import { expect, it } from 'vitest'

it('properties draw from the seed of the run', () => {
  expect(readConfigureGlobal().seed).toBe(Number(process.env['COMITY_SEED']))
})
