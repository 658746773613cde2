/**
 * How the search splits text and ranks the sections of pages. VitePress sends these functions to the browser as text, so
 * they use no name from outside their own body.
 */
import type { DefaultTheme } from 'vitepress'

export const search: DefaultTheme.LocalSearchOptions = {
  miniSearch: {
    options: {
      // Two joined words, as in `read-only` or `store.get`, also count as one. So they rank above the same words apart.
      // The `+` keeps `store` from finding each such pair as a prefix.
      tokenize: (text) =>
        (text.replace(/&#?\w+;/g, ' ').match(/[\p{L}\d]+([.-][\p{L}\d]+)*/gu) ?? []).flatMap((joined) =>
          joined
            .split(/[.-]/)
            .flatMap((word, index, all) => (index === 0 ? [word] : [word, `+${all[index - 1]}${word}`])),
        ),
      // A plural finds its singular, and the other way round.
      processTerm: (term) => term.toLowerCase().replace(/(..[^s])s$/, '$1'),
    },
    searchOptions: {
      // A short word with one other letter is another word: `lock` and `look`.
      fuzzy: (term) => (term.length > 5 ? 0.2 : false),
      boost: { title: 6, titles: 1, text: 1 },
      // Most readers build an app, so the guide comes first. A higher heading comes before a lower one.
      boostDocument: (id: string, term, stored) => {
        // The full name of a member, such as `store.get`, means that member, whatever the guide says of it.
        const names = String(stored?.['title']).toLowerCase().split('.')
        if (names.length > 1 && [term, `${term}s`].includes(`+${names.slice(-2).join('')}`)) return 4
        const ofPart = /\/repository\//.test(id) ? 0.5 : /\/guide\/[^/]*$/.test(id) ? 2 : 1
        const above = stored?.['titles'] as string[] | undefined
        return ofPart * ([1.5, 1][above?.length ?? 0] ?? 0.5)
      },
    },
  },
}
