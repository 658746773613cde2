import type { Project } from '../tools/project.js'

/** Code for `exposeRoom`: a button whose clicks each person counts in a key of her own. */
export const applause = `
const clap = document.createElement('button')
clap.textContent = 'Applause'
clap.onclick = () => room.store.update('claps/' + room.user, (count = 0) => count + 1)
room.store.observeAll('claps/').subscribe((counts) => {
  clap.textContent = 'Applause: ' + [...counts.values()].reduce((sum, { value }) => sum + value, 0)
})
document.querySelector('footer')?.before(clap)`

/** Makes the React starter's room the global `room`, and runs `code` once for each room. */
export function exposeRoom(app: Pick<Project, 'read' | 'write'>, code = ''): void {
  app.write(
    'src/exposed.tsx',
    `// @ts-nocheck: the starter has no types for the globals that tests set.
    import { useRoom } from 'comity/react'
    import { useEffect } from 'react'
    export function Exposed() {
      const room = useRoom()
      useEffect(() => {
        if (window.room === room) return
        window.room = room
        ${code}
      }, [room])
      return null
    }`,
  )
  const page = app.read('src/app.tsx').replace('<Note />', '<Note /><Exposed />')
  app.write('src/app.tsx', `import { Exposed } from './exposed.tsx'\n${page}`)
}
