import { describe, expect, it, vi } from 'vitest'
import { Late } from './late.js'

describe('a late value', () => {
  it('runs the steps that waited in their order, and later ones at once', () => {
    const late = new Late<string[]>(() => {})
    late.whenHere((seen) => seen.push('first'))
    late.need((seen) => seen.push('second'))
    late.arrive([])
    late.whenHere((seen) => seen.push('third'))
    expect(late.value).toEqual(['first', 'second', 'third'])
  })

  it('is asked for only by a step that needs it, also through a value that is made from it', () => {
    const hurry = vi.fn()
    const late = new Late<number[]>(hurry)
    const made = late.map((numbers) => new Set(numbers))
    made.whenHere(() => {})
    expect(hurry).not.toHaveBeenCalled()
    made.need((numbers) => numbers.add(2))
    expect(hurry).toHaveBeenCalledOnce()
    late.arrive([1])
    expect(made.value).toEqual(new Set([1, 2]))
  })

  it('makes nothing for a user that has ended', () => {
    const late = new Late<number[]>(() => {})
    const make = vi.fn(() => [])
    const made = late.map(make, () => {})
    late.arrive([])
    expect([made.value, make.mock.calls]).toEqual([null, []])
  })

  it('says what to do instead of keeping steps without end', () => {
    const late = new Late<object>(() => {})
    expect(() => {
      for (let count = 0; count < 1_000_000; count++) late.whenHere(() => {})
    }).toThrow('reload the page')
  })
})
