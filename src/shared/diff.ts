/** The build bundles the package into this module, so that an import map needs no line for it (`scripts/inlined.ts`). */
export { diffArrays } from 'diff'
