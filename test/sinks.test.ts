/** biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are sources for the lint. */
import { describe, expect, it } from 'vitest'
import { checkSinks } from '../scripts/sinks.js'
import { readPages } from '../scripts/tree.js'

const check = (source: string, file = 'demo/page.ts') => checkSinks(new Map([[file, source]]))

describe('text stays text', () => {
  it('in the demo, the examples and the docs', () => {
    const pages = readPages()
    const some = ['README.md', 'demo/index.html', 'docs/reference/store.md', 'examples/frame/dom.ts']
    expect([...pages.keys()]).toEqual(expect.arrayContaining(some))
    expect(checkSinks(pages)).toEqual([])
  })

  it('in JSX', () => {
    const refused = [
      '<a href={value} />',
      '<p style={{ background: value }} />',
      '<p style={{ ...value }} />',
      '<p dangerouslySetInnerHTML={{ __html: value }} />',
    ]
    const allowed = ['<a href="./" />', '<p style={{ color: value }} />', '<a href={URL.createObjectURL(blob)} />']
    expect([...refused, ...allowed].filter((source) => check(source, 'examples/page.tsx').length > 0)).toEqual(refused)
  })

  it.each([
    ['markup', 'box.innerHTML = value'],
    ['markup', 'box.innerHTML += `<b>${value}</b>`'],
    ['markup', "byId('box')['outerHTML'] = '<b>' + value"],
    ['markup', 'frame.srcdoc = value'],
    ['markup', 'Object.assign(box, { innerHTML })'],
    ['markup', "createElement('p', { dangerouslySetInnerHTML: { __html: value } })"],
    ['markup', "box?.insertAdjacentHTML('beforeend', value)"],
    ['markup', 'box.setHTMLUnsafe(value)'],
    ['markup', 'Document.parseHTMLUnsafe(value)'],
    ['markup', 'range.createContextualFragment(value)'],
    ['markup', "new DOMParser().parseFromString(value, 'text/html')"],
    ['markup', 'document.write(value)'],
    ['markup', 'document.writeln(...values)'],
    ['code', 'eval(value)'],
    ['code', 'new Function(value)'],
    ['code', "box.setAttribute('onClick', value)"],
    ['address', 'location.replace(value)'],
    ['address', 'window.location.assign(`${value}/page`)'],
    ['address', 'location.assign(`/${value}`)'],
    ['address', 'location.assign(`https://example.org${value}`)'],
    ['address', 'location = value'],
    ['address', 'document.location = value'],
    ['address', 'location.href = value'],
    ['address', 'window.open(value)'],
    ['address', 'navigation.navigate(value)'],
    ['address', 'link.href = String(value)'],
    ['address', 'image.src = value'],
    ['address', 'image.srcset = value'],
    ['address', 'button.formAction = value'],
    ['address', 'Object.assign(link, { href: value })'],
    ['address', "link.setAttribute('href', value)"],
    ['address', "link.setAttributeNS(xlink, 'xlink:href', value)"],
    ['address', "form.setAttribute('action', value)"],
    ['CSS', 'box.style = value'],
    ['CSS', 'box.style.cssText = `--place: ${value}`'],
    ['CSS', 'box.style.background = value'],
    ['CSS', 'box.style[name] = value'],
    ['CSS', 'Object.assign(box.style, values)'],
    ['CSS', "box.style.setProperty('--color', value)"],
    ['CSS', "box.setAttribute('style', value)"],
    ['CSS', 'sheet.insertRule(value)'],
    ['CSS', 'sheet.replaceSync(value)'],
    ['any attribute', 'box.setAttribute(name, value)'],
  ])('the lint names %s in: %s', (kind, source) => {
    expect(check(source)).toEqual([{ file: 'demo/page.ts', line: 1, sentence: expect.stringContaining(kind) }])
  })

  it.each([
    'box.textContent = value',
    'box.innerHTML = `<button>Start</button>`',
    'const { href, style } = link',
    'link.href = location.href',
    'location.replace(`?room=${value}`)',
    'location.assign(`/game#${value}`)',
    'location.assign(`./${value}`)',
    'box.style.height = `${value}px`',
    "box.style.setProperty('--turn', `${90 * value}deg`)",
    'box.setAttribute(name, String(Number(value)))',
    "box.setAttribute('aria-label', value)",
  ])('the lint allows: %s', (source) => {
    expect(check(source)).toEqual([])
  })

  it.each([
    ['demo/index.html', '<p>\n<script>\nbox.innerHTML = value\n</script>'],
    ['docs/reference/store.md', '# Store\n```ts\nbox.innerHTML = value\nreturn\n```'],
    ['docs/reference/store.md', '# Store\r\n```js\r\nbox.innerHTML = value\r\n```'],
    ['README.md', '```html\n<script type="module">\nbox.innerHTML = value\n</script>\n```'],
  ])('the lint finds the line in %s', (file, text) => {
    expect(check(text, file)).toMatchObject([{ file, line: 3 }])
  })
})
