/** An import brings deleted Yjs content back, or names the document as skipped. */
import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { planOffice } from '../../versions/test-office.js'

function paragraph(words: string): Y.XmlElement {
  const element = new Y.XmlElement('paragraph')
  element.insert(0, [new Y.XmlText(words)])
  return element
}

async function planNote(write: (doc: Y.Doc) => void) {
  const office = await planOffice()
  const ann = await office.enter('ann')
  const doc = ann.text.doc as Y.Doc
  write(doc)
  const backup = await office.done(ann.room.export())
  return { ...office, ann, doc, backup, importIt: () => office.done(ann.room.import(backup)) }
}

const [isBack, isSkipped] = [
  { written: 1, skipped: [] },
  { written: 0, skipped: ['note'] },
]

it('an emptied text is back with its format, also for a colleague, and a repeat adds nothing', async () => {
  const { ann, enter, importIt } = await planNote((doc) => {
    doc.getText().insert(0, 'Pack the tent.')
    doc.getText().format(9, 4, { bold: true })
  })
  const written = ann.text.toDelta()
  ann.text.delete(0, ann.text.length)
  expect([await importIt(), await importIt()]).toEqual([isBack, isSkipped])
  await ann.saved()
  expect([ann.text.toDelta(), (await enter('ben')).text.toDelta()]).toEqual([written, written])
})

it("an editor's fragment is back in the empty paragraph that the editor has left", async () => {
  const { doc, importIt } = await planNote((doc) => {
    const first = paragraph('One')
    first.setAttribute('dir', 'ltr')
    doc.getXmlFragment('body').insert(0, [first, paragraph('Two')])
  })
  const body = doc.getXmlFragment('body')
  const first = body.get(0) as Y.XmlElement
  body.delete(1)
  first.delete(0)
  first.setAttribute('dir', 'auto')
  expect(await importIt()).toEqual(isBack)
  expect(body.toString()).toBe('<paragraph dir="auto">One</paragraph><paragraph>Two</paragraph>')
})

it('a corrected word does not return, a deleted map key does, and newer work stays', async () => {
  const { ann, doc, importIt } = await planNote((doc) => {
    doc.getText().insert(0, 'Pack teh')
    doc.getMap('list').set('tent', 1)
  })
  ann.text.delete(5, 3)
  ann.text.insert(5, 'the')
  doc.getMap('list').delete('tent')
  doc.getMap('list').set('boots', 2)
  expect(await importIt()).toEqual(isSkipped)
  expect([ann.text.toString(), doc.getMap('list').toJSON()]).toEqual(['Pack the', { tent: 1, boots: 2 }])
})

it('a changed map key keeps its value, and a text that has only grown is not skipped', async () => {
  const { ann, doc, importIt } = await planNote((doc) => {
    doc.getText().insert(0, 'Pack')
    doc.getMap('list').set('tent', 1)
  })
  ann.text.insert(4, ' it')
  expect(await importIt()).toEqual(isBack)
  doc.getMap('list').set('tent', 2)
  expect([await importIt(), ann.text.toString(), doc.getMap('list').get('tent')]).toEqual([isSkipped, 'Pack it', 2])
})

it('two pages without the editor import at once, and the text is there once', async () => {
  const { ann, enter, done, backup, network } = await planNote((doc) => doc.getText().insert(0, 'Pack the tent.'))
  const others = [await enter('ben', { hasEditor: false }), await enter('cat', { hasEditor: false })]
  ann.text.delete(0, ann.text.length)
  await ann.saved()
  expect(await done(Promise.all(others.map(({ room }) => room.import(backup))))).toEqual([isBack, isBack])
  await network.advance(10_000)
  expect((await enter('dan')).text.toString()).toBe('Pack the tent.')
})
