import { Background, type NodeProps, ReactFlow, ReactFlowProvider, useReactFlow, ViewportPortal } from '@xyflow/react'
import '@xyflow/react/dist/style.css'
import { type Edit, editKey } from 'comity'
import { observePeople } from 'comity/app'
import { useBarrier, useEdit, useEntries, useObservable, usePresence, useRoom } from 'comity/react'
import { type ReactNode, useRef } from 'react'
import type { Box } from './types.ts'

const blank: Box = { position: { x: 50, y: 50 }, label: '' }
const size = { width: 200, height: 84 }

function BoxNode({ id }: NodeProps): ReactNode {
  const { value, set, finish, isLoaded, holder, draft } = useEdit(`box/${id}`, { initial: blank, idle: 30_000 })
  const people = useObservable(observePeople(useRoom()))
  return (
    <div
      style={{
        width: size.width,
        height: size.height,
        boxSizing: 'border-box',
        border: '2px solid',
        borderColor: holder ? 'darkorange' : 'lightgray',
        borderRadius: 8,
        padding: '2px 8px',
        background: 'Canvas',
      }}
    >
      <small>
        {holder ? `${people.get(holder)?.name} is editing` : draft ? `Not saved: ${draft.label}` : 'Drag here'}
      </small>
      <input
        className="nodrag"
        aria-label="Label"
        style={{ width: '100%', boxSizing: 'border-box' }}
        value={value.label}
        readOnly={!isLoaded || holder !== null}
        onBlur={finish}
        onChange={({ target: { value: label } }) => set((box) => ({ ...box, label }))}
      />
    </div>
  )
}
const nodeTypes = { box: BoxNode }

function Canvas(): ReactNode {
  const { store } = useRoom()
  const boxes = useEntries('box/')
  const { others, update } = usePresence()
  const { phase, isDue, ready } = useBarrier('review', { parties: 2 })
  const drag = useRef<Edit<Box>>(null)
  const { screenToFlowPosition } = useReactFlow()
  const nodes = [...(boxes ?? [])].map(([key, { position }]) => ({
    id: key.slice('box/'.length),
    type: 'box',
    position,
    measured: size,
    data: {},
  }))
  return (
    <section style={{ display: 'grid', gridTemplateRows: 'auto 300px auto' }}>
      <h2>Diagram, round {phase}</h2>
      <ReactFlow
        nodes={nodes}
        nodeTypes={nodeTypes}
        onNodeDragStart={(_, { id }) => {
          drag.current = editKey(store, `box/${id}`)
        }}
        onNodeDrag={(_, { position }) => drag.current?.update((box = blank) => ({ ...box, position }))}
        onNodeDragStop={() => drag.current?.finish()}
        onPointerMove={({ clientX: x, clientY: y }) => update(screenToFlowPosition({ x, y }))}
      >
        <Background />
        <ViewportPortal>
          {[...others].map(([peerId, { x, y }]) => (
            <b key={peerId} style={{ position: 'absolute', left: x, top: y, lineHeight: 1, color: 'darkorange' }}>
              ◤
            </b>
          ))}
        </ViewportPortal>
      </ReactFlow>
      <div>
        <button type="button" onClick={() => store.set(`box/${crypto.randomUUID()}`, blank)}>
          Add a box
        </button>
        <button type="button" disabled={!isDue} onClick={() => ready()}>
          {isDue ? 'Ready' : 'Waiting for the others'}
        </button>
      </div>
    </section>
  )
}

export function Diagram(): ReactNode {
  return (
    <ReactFlowProvider>
      <Canvas />
    </ReactFlowProvider>
  )
}
