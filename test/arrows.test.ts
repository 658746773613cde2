import { expect, it } from 'vitest'
import { withArrows } from '../scripts/arrows.js'

const script = `(() => {
  const early = first()
  function first() {
    return second()
  }
  function second() {
    return 1
  }
  function own() {
    return this.two
  }
  function* three() {
    yield 3
  }
  async function late(add) {
    return [early, own.call({ two: 2 }), ...three(), add]
  }
  return late(4)
})()`

it('a script with arrows does the same, and keeps the lines and columns of each body', async () => {
  const changed = withArrows(script)
  expect(await new Function(`return ${changed}`)()).toEqual([1, 2, 3, 4])
  const lines = script.split('\n')
  expect(changed.split('\n').filter((line, i) => line !== lines[i])).toEqual(['  var late=async(add) =>   {', '  };'])
})
