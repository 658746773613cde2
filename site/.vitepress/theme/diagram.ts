import mermaidUrl from '@mermaid-js/tiny/dist/mermaid.tiny.js?url'
import { defineComponent, h, onMounted, ref, useId } from 'vue'

/** Defined by Mermaid's script. */
declare const mermaid: {
  initialize(options: { startOnLoad: boolean }): void
  render(id: string, source: string): Promise<{ svg: string }>
}

let loaded: Promise<unknown> | undefined

/** Draws a `mermaid` block. Mermaid is large, so only a page with a diagram loads it. Until then it shows the source. */
export const MermaidDiagram = defineComponent({
  props: { source: { type: String, required: true } },
  setup(props) {
    const id = useId()
    const svg = ref('')
    onMounted(async () => {
      loaded ??= new Promise((onload, onerror) => {
        document.head.append(Object.assign(document.createElement('script'), { src: mermaidUrl, onload, onerror }))
      })
      await loaded
      mermaid.initialize({ startOnLoad: false })
      svg.value = (await mermaid.render(id, props.source)).svg
    })
    return () =>
      svg.value ? h('div', { class: 'diagram', innerHTML: svg.value }) : h('pre', { class: 'diagram' }, props.source)
  },
})
