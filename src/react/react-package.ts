/**
 * What this entry takes from React. A named import that an old React lacks would fail before any code runs, with an
 * error that names neither the version nor the remedy.
 */
import * as React from 'react'
import { requireFeatures } from '../shared/optional-package.js'

// Through a copy, since a bundler would refuse `React.useInsertionEffect` in the same way.
const react = { ...React }

export const useInsertionEffect: typeof React.useInsertionEffect = react.useInsertionEffect
export const useSyncExternalStore: typeof React.useSyncExternalStore = react.useSyncExternalStore

requireFeatures(
  'react',
  '18',
  { useInsertionEffect, useSyncExternalStore },
  { version: react.version, companions: ['react-dom'] },
)
