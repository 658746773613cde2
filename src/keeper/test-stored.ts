/** For tests: reads a keeper's disk while its server runs. */
import * as Y from 'yjs'
import { keysOf } from '../client/secret.js'
import { Directory } from '../storage/lmdb/directory.js'
import { LmdbDocuments } from '../storage/lmdb/documents.js'
import type { startOffice } from './test-serving.js'

/** The text that a crash at this moment would leave of the room's document. */
export async function storedText(office: Awaited<ReturnType<typeof startOffice>>, address: string): Promise<string> {
  const { name = '', secret = '' } = office.secrets.get(address) ?? {}
  const { localName } = await keysOf(name, secret)
  const directory = await Directory.open(office.directory)
  const doc = new Y.Doc()
  for (const update of new LmdbDocuments(directory, localName, () => {}).read('text').updates)
    Y.applyUpdate(doc, update)
  await directory.close()
  return doc.getText().toString()
}
