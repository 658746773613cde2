import { byId, showChart } from '../frame/dom.js'
import { me, room, roomName, runOnStart, say, signaling, slowMotion } from '../frame/frame.js'
import { predict } from '../models/network.js'
import { heldOut, spiralTraining } from './spiral.js'
import { type Model, train } from './training.js'

// Browsers escape quotes in an address, so the name of the room cannot end its own.
byId('worker').textContent =
  `node --import ./scripts/resolve.ts examples/training/worker.ts ${signaling[0]} '${roomName}'`

const training = spiralTraining(me, say, slowMotion)
const { epochs, initial, loss } = training

function showPredictions(weights: number[]): void {
  const pen = byId<HTMLCanvasElement>('predictions').getContext('2d')
  if (!pen) return
  const half = pen.canvas.width / 2
  for (let x = 0; x < 2 * half; x += 6) {
    for (let y = 0; y < 2 * half; y += 6) {
      const chance = predict(weights, (x + 3) / half - 1, (y + 3) / half - 1)
      pen.fillStyle = `rgb(${180 + 75 * chance} 215 ${255 - 85 * chance})`
      pen.fillRect(x, y, 6, 6)
    }
  }
  for (const { x, y, label } of heldOut) {
    pen.fillStyle = label ? '#a74900' : '#0068bc'
    pen.fillRect((x + 1) * half - 2, (y + 1) * half - 2, 4, 4)
  }
}

room.store.observe<Model>('model').subscribe((found) => {
  const { weights = initial, history = [] } = found?.value ?? {}
  const points = history.map(({ loss, workers }, i) => {
    const note = workers === history[i - 1]?.workers ? '' : `${workers} worker${workers > 1 ? 's' : ''}`
    return { x: i + 1, y: loss, note }
  })
  showChart('chart', { label: 'epoch', xMax: epochs, yMax: 0.8, points: [{ x: 0, y: loss(initial) }, ...points] })
  showPredictions(weights)
  byId('outcome').textContent = `Epoch ${history.length} of ${epochs}: loss ${loss(weights).toFixed(4)}`
})

await runOnStart(() => train(room, training))
