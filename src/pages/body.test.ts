// @vitest-environment jsdom
import { describe, expect, it } from 'vitest'
import { bodyOf, rowsOf } from './body.js'
import { fill } from './fill.js'
import { Names } from './names.js'
import { readForm } from './read.js'
import { hidden, inline, input, parse, textsOf } from './test-forms.js'

const lines = 'line-#-*'

describe('the record of a form', () => {
  it('has its saved rows, and no token, count of rows, blank row, file or password', () => {
    const stamps = ['csrfmiddlewaretoken', 'authenticity_token', '_token', 'order[lock_version]', 'initial-day']
    const html = stamps.map((name) => hidden(name, 'x')).join('') + input('pin', 1, 'type="password"')
    expect(parse(html + input('title', 'Oak') + inline({ 4: 'Nut' })).values).toEqual({
      title: 'Oak',
      [lines]: [{ id: '4', order: '7', name: 'Nut', count: 1, DELETE: false }],
    })
  })

  it('has a box whose name is that of a token, and a price with its decimals', () => {
    const box = hidden('user[has_token]', 0) + input('user[has_token]', 1, 'type="checkbox"')
    expect(parse(box + input('price', '1.50', 'type="number"')).values).toEqual({
      'user[has_token]': '0',
      price: '1.50',
    })
  })

  it('takes a number for a key unless the rows count from 0', () => {
    const html =
      input('prices[17][net]', 5) + input('phones[0][number]', 1) + input('mails[]', 'a') + input('mails[]', 'b')
    expect(parse(html).values).toEqual({
      'prices[17][net]': '5',
      'phones[#][*]': [{ number: '1' }],
      'mails[]': ['a', 'b'],
    })
  })
})

describe('the body of a save that has waited', () => {
  it('keeps the numbers of Django’s saved rows, ticks a removed one, and adds a row that has lost its id', () => {
    const page = parse(hidden('csrfmiddlewaretoken', 'new') + inline({ 4: 'Nut', 5: 'Bolt' }))
    const rows = [
      { id: '3', order: '7', name: 'Gone', count: 2, DELETE: false },
      { ...rowsOf(page.values[lines])[1], count: 9 },
    ]
    expect(textsOf(bodyOf(page, { [lines]: rows }).data).sort()).toEqual(
      `csrfmiddlewaretoken=new line-TOTAL_FORMS=3 line-INITIAL_FORMS=2
      line-0-id=4 line-0-order=7 line-0-name=Nut line-0-count=1 line-0-DELETE=on
      line-1-id=5 line-1-order=7 line-1-name=Bolt line-1-count=9
      line-2-order=7 line-2-name=Gone line-2-count=2`
        .split(/\s+/)
        .sort(),
    )
  })

  it('finds a row of a row by its id, and destroys one in Rails', () => {
    const tax = (at: number, id: number) =>
      hidden(`o[lines_attributes][0][taxes_attributes][${at}][id]`, id) +
      input(`o[lines_attributes][0][taxes_attributes][${at}][rate]`, id)
    const page = parse(hidden('o[lines_attributes][0][id]', 1) + tax(0, 8) + tax(1, 9))
    const values = {
      'o[lines_attributes][#][*]': [{ id: '1', 'taxes_attributes][#][*': [{ id: '9', rate: '20' }, { isNet: false }] }],
    }
    expect(
      textsOf(bodyOf(page, values).data)
        .map((text) => text.replace('o[lines_attributes][0]', ''))
        .sort(),
    ).toEqual([
      '[id]=1',
      '[taxes_attributes][0][_destroy]=1',
      '[taxes_attributes][0][id]=8',
      '[taxes_attributes][0][rate]=8',
      '[taxes_attributes][1][id]=9',
      '[taxes_attributes][1][rate]=20',
      '[taxes_attributes][2][isNet]=0',
    ])
  })

  it('leaves out a removed row of a form that has no member to delete it', () => {
    const page = parse([0, 1].map((at) => hidden(`rows[${at}][id]`, at + 4) + input(`rows[${at}][name]`, at)).join(''))
    const { data } = bodyOf(page, { 'rows[#][*]': [{ id: '5', name: '1' }] })
    expect(textsOf(data)).toEqual(['rows[1][id]=5', 'rows[1][name]=1'])
  })

  it('has a choice that the page does not offer, a field that it disables, and the twin of an emptied choice', () => {
    const tags = `${hidden('tags[]')}<select multiple name="tags[]"><option selected>a</select>`
    const page = parse(`<select name="owner"><option>1</select>${input('why', '', 'disabled')}${tags}`)
    expect([...bodyOf(page, { owner: '2', why: 'Late', 'tags[]': [] }).data]).toEqual([
      ['owner', '2'],
      ['why', 'Late'],
      ['tags[]', ''],
    ])
  })
})

describe('the POST of her open form', () => {
  function filled(html: string, loaded: string, change: (form: HTMLFormElement, data: FormData) => void) {
    const names = new Names()
    const [{ form }, page] = [parse(html, names), parse(loaded, names)]
    const data = new FormData(form)
    change(form, data)
    fill(data, { open: readForm(form, names), page, values: page.values, stamps: ['_token'], own: [], hasGaps: false })
    return textsOf(data)
  }

  it('is the browser’s own but for the token, if the record has not changed', () => {
    const html = (token: string) => hidden('_token', token) + input('title', 'Oak') + inline({ 4: 'Nut' })
    const own = textsOf(new FormData(parse(html('old') + hidden('_popup', 1)).form))
    expect(filled(html('old') + hidden('_popup', 1), html('new'), () => {})).toEqual([...own.slice(1), '_token=new'])
  })

  it('moves a file with its row when a colleague has deleted the row before it', () => {
    const posted = filled(inline({ 4: 'Nut', 5: 'Bolt' }), inline({ 5: 'Bolt' }), (_, data) =>
      data.set('line-1-photo', new File(['x'], 'bolt.png')),
    )
    expect(posted.filter((text) => /-(id|photo)=|INITIAL/.test(text)).sort()).toEqual([
      'line-0-id=5',
      'line-0-photo=bolt.png',
      'line-INITIAL_FORMS=1',
    ])
  })
})
