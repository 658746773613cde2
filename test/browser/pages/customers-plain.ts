/** A customer of examples/customers in a plain form, which has only some of its fields. */
import { openRoom } from 'comity/app'
import { recordsOf, showBanner } from 'comity/records'
import { backend, customerId } from './customers-backend.js'

const main = document.querySelector('main') as HTMLElement
const form = main.appendChild(document.createElement('form'))
form.innerHTML = `
  <p><label>Name <input name="name" required></label>
  <p><label>Phone <input name="phone" type="tel"></label>
  <p><label>Credit limit <input name="creditLimit" type="number"></label>
  <p><label>Newsletter <input name="hasNewsletter" type="checkbox"></label>
  <p><label for="notes">Notes</label> <textarea id="notes" name="notes"></textarea>
  <p><button>Save</button> <button type="reset">Cancel</button>`

const record = recordsOf(openRoom('crm', { login: true }), 'customer', backend).open(customerId, form)
showBanner(form, record)
form.addEventListener('submit', (event) => {
  event.preventDefault()
  void record.save()
})
