import { afterEach, expect, it, vi } from 'vitest'

afterEach(() => vi.unstubAllGlobals())

it.each([
  ['comity', () => import('../index.js')],
  ['comity/guests', () => import('../guests/index.js')],
  ['comity/reducer', () => import('../reducer/index.js')],
  ['comity/react', () => import('../react/index.js')],
  ['comity/testing', () => import('./index.js')],
])("%s loads without the encoders that Jest's jsdom lacks", async (_, load) => {
  vi.resetModules()
  vi.stubGlobal('TextEncoder', undefined)
  vi.stubGlobal('TextDecoder', undefined)

  expect(Object.keys(await load())).not.toEqual([])
})
