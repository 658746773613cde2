import { describe, it } from 'vitest'
import { describeStorageContract } from '../../../test/contract/storage-contract.js'
import { variablesCases } from '../../../test/contract/variables-cases.js'
import type { Directory } from './directory.js'
import { LmdbStorage } from './log.js'
import { openForTest } from './test-directories.js'
import { LmdbVariables } from './variables.js'

describeStorageContract('lmdb', () => {
  let directory: Directory | undefined
  return {
    unstorable: () => {},
    async open(nonce) {
      directory ??= await openForTest()
      return LmdbStorage.open(directory, ['peer'], nonce)
    },
  }
})

describe('contract of variables: lmdb', () => {
  for (const { title, run } of variablesCases)
    it(title, async () => {
      const directory = await openForTest()
      await run({ open: async () => new LmdbVariables(directory, 'room') })
    })
})
