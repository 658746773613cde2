/** How `forget` treats unsent work. */
export type Removal = { ifSaved: true } | { acceptDataLoss: true }
