/** The build bundles this package (`scripts/inlined.ts`), so that `comity serve --http` needs no other install. */
export { default as send } from 'send'
