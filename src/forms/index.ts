/** `comity/forms`: one call shares a form. See docs/reference/forms.md. */
export { type BindOptions, bind } from './bind.js'
