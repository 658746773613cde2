import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { parseSignalingUrls, urlsMax } from './urls.js'

describe('parseSignalingUrls', () => {
  it('takes one URL, several, or none', () => {
    expect(parseSignalingUrls(undefined)).toEqual([])
    expect(parseSignalingUrls([])).toEqual([])
    expect(parseSignalingUrls('ws://localhost:4444')).toEqual(['ws://localhost:4444/'])
    expect(parseSignalingUrls(['wss://a.example/signal?x=1#secret', 'wss://A.example/signal?x=1', 'ws://b'])).toEqual([
      'wss://a.example/signal?x=1',
      'ws://b/',
    ])
  })

  it('takes what `new WebSocket` takes', () => {
    vi.stubGlobal('document', { baseURI: 'https://app.example/notes/1' })
    onTestFinished(() => void vi.unstubAllGlobals())
    expect(parseSignalingUrls(new URL('http://a.example:81'))).toEqual(['ws://a.example:81/'])
    expect(parseSignalingUrls(['/signal', 'https://app.example/signal', 'signal?x', '//b.example'])).toEqual([
      'wss://app.example/signal',
      'wss://app.example/notes/signal?x',
      'wss://b.example/',
    ])
    for (const wrong of ['', ' ', 'localhost:4444']) expect(() => parseSignalingUrls(wrong)).toThrow(/^signaling: /)
  })

  it.each(['', 'localhost:4444', 'ftp://localhost', '/signal', 'ws://', 'ws://a:99999', ['ws://a', '']])(
    'refuses %j',
    (url) => {
      expect(() => parseSignalingUrls(url)).toThrow(TypeError)
    },
  )

  it.each(['ftp://ann:hunter2@a.example', 'ann:hunter2@a.example', 'wss://ann:hunter2/@a.example'])(
    'refuses %j without its password',
    (url) => {
      expect(() => parseSignalingUrls(url)).toThrow(/got "(\w+:\/\/)?\*\*\*@a.example"$/)
    },
  )

  it('refuses a value that is not a string, and too many URLs', () => {
    for (const input of [null, 5, {}, [5], [null]]) {
      expect(() => parseSignalingUrls(input as unknown as string)).toThrow(TypeError)
    }
    const many = Array.from({ length: urlsMax + 1 }, (_, index) => `ws://host-${index}`)
    expect(() => parseSignalingUrls(many)).toThrow(RangeError)
  })
})
