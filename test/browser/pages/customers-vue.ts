/** A customer of examples/customers in Vue, with `v-model`. */
import { openRoom } from 'comity/app'
import { recordsOf, showBanner } from 'comity/records'
import { createApp, onMounted, ref, shallowRef, useTemplateRef, watch } from 'vue'
import { backend, customerId } from './customers-backend.js'

const customers = recordsOf(openRoom('crm', { login: true }), 'customer', backend)

const template = `
  <form ref="form" @submit.prevent="record.save()">
    <fieldset :disabled="!state.mayEdit">
      <p><label>Name <input v-model="values.name" required></label></p>
      <p><label>Phone <input v-model="values.phone" type="tel"></label></p>
      <p><label>Credit limit <input v-model="values.creditLimit" type="number"></label></p>
      <p><label>Newsletter <input v-model="values.hasNewsletter" type="checkbox"></label></p>
      <p><label for="notes">Notes</label> <textarea id="notes" v-model="values.notes"></textarea></p>
      <p><button>Save</button> <button type="button" @click="record.discard()">Cancel</button></p>
    </fieldset>
  </form>`

function setup(): object {
  const values = ref({})
  const record = customers.open(customerId, {
    get: () => values.value,
    set: (next) => {
      values.value = next
    },
    subscribe: (listener) => watch(values, listener, { deep: true }),
  })
  const state = shallowRef(record.current)
  record.subscribe((next) => {
    state.value = next
  })
  const form = useTemplateRef<HTMLElement>('form')
  onMounted(() => showBanner(form.value as HTMLElement, record))
  return { values, record, state }
}

createApp({ template, setup }).mount(
  document.querySelector('main')?.appendChild(document.createElement('div')) as Element,
)
