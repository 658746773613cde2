/** The apps of `forms-apps.ts` without React. */
import '@angular/compiler'
import 'svelte/internal/init-operations'
import { Component } from '@angular/core'
import { FormsModule } from '@angular/forms'
import { createApplication } from '@angular/platform-browser'
// @ts-expect-error The package has no types.
import Inputmask from 'inputmask'
import { flushSync, mount } from 'svelte'
// @ts-expect-error The compiler's output imports this module, which has no types.
import * as svelteInternals from 'svelte/internal/client'
import { createApp, h, reactive, vModelDynamic, withDirectives } from 'vue'

export interface Stage {
  readonly target: HTMLElement
  readonly source: string
  /** Binds the form to the test's prefix, and then this key. */
  share(form: Element | null, key?: string): () => void
  /** What the app's own handlers have heard. */
  readonly heard: string[]
  state(): unknown
}

/** Each page has the people in another order. */
function people(): { name: string }[] {
  const all = [{ name: 'Ida' }, { name: 'Jo' }, { name: 'Kim' }]
  return location.search.includes('Ann') ? all : all.reverse()
}

function html({ target, source, share }: Stage): void {
  target.innerHTML = source
  for (const input of target.querySelectorAll<HTMLElement>('[data-mask]')) Inputmask(input.dataset['mask']).mask(input)
  share(target.querySelector('form'))
}

function shadow({ target, source, share, heard }: Stage): void {
  const root = target.attachShadow({ mode: 'open' })
  root.innerHTML = source
  target.addEventListener('input', (event) => heard.push((event.composedPath()[0] as HTMLInputElement).value))
  share(root.querySelector('form'))
}

function vue(stage: Stage): void {
  const all = people()
  const state = reactive<Record<string, unknown>>({ owner: all[0], note: '' })
  const model = (tag: string, name: string, children?: ReturnType<typeof h>[]) => {
    const props = { name, 'onUpdate:modelValue': (value: unknown) => Object.assign(state, { [name]: value }) }
    return withDirectives(h(tag, props, children), [[vModelDynamic, state[name]]])
  }
  const fill = () => Object.assign(state, { note: 'Filled' })
  const render = () =>
    h('form', [
      model(
        'select',
        'owner',
        all.map((value) => h('option', { value }, value.name)),
      ),
      model('input', 'note'),
      h('button', { type: 'button', onClick: fill }, 'Fill'),
    ])
  createApp({ render }).mount(stage.target)
  stage.state = () => JSON.parse(JSON.stringify(state))
  stage.share(stage.target.querySelector('form'))
}

/** `source` is the compiler's output. */
function svelte(stage: Stage): void {
  const body = stage.source.replace(/^import .*$/gm, '').replace('export default', '')
  const component = new Function('$', `${body}; return Form`)(svelteInternals)
  const { state } = mount(component, { target: stage.target, props: { people: people() } })
  flushSync()
  stage.state = state
  stage.share(stage.target.querySelector('form'))
}

async function angular(stage: Stage): Promise<void> {
  class Form {
    people = people()
    owner = this.people[0]
    helper = this.people[0]
    note = ''
  }
  const template = `<form>
    @for (one of people; track one) { <label><input type="radio" name="owner" [value]="one" [(ngModel)]="owner">{{ one.name }}</label> }
    <select name="helper" [(ngModel)]="helper">@for (one of people; track one) { <option [ngValue]="one">{{ one.name }}</option> }</select>
    <input name="note" [(ngModel)]="note"> <button type="button" (click)="note = 'Filled'">Fill</button>
  </form>`
  const application = await createApplication()
  const type = Component({ selector: 'app-form', template, imports: [FormsModule] })(Form)
  const { instance } = application.bootstrap<Form>(type, stage.target)
  await application.whenStable()
  stage.state = () => ({ owner: instance.owner, note: instance.note })
  stage.share(stage.target.querySelector('form'))
}

export const otherApps = { html, shadow, vue, svelte, angular }
