/** Finds a Python that has Django, for examples/django. */
import { spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import process from 'node:process'
import { root } from './tree.js'

export const noDjango = `NO DJANGO: examples/django needs Django 6 or later. Install it, and name its Python:
  micromamba create -y -p ~/django -c conda-forge django    # or pip install django
  export PYTHON=~/django/bin/python`

/** Where the tests install Django. */
const folder = join(root, 'node_modules/.cache/comity/django-python')
/** The longest installation, ms. */
const installWithin = 150_000

/** The one that `$PYTHON` names, or else the first with Django 6 or later: that in `$PATH`, or that of the tests. */
export function findDjango(): string | null {
  const named = process.env['PYTHON']
  const hasDjango = (python: string): boolean =>
    spawnSync(python, ['-c', 'import django; assert django.VERSION >= (6,)']).status === 0
  // Django runs in another folder, where a relative path would lead nowhere.
  const pythons = named
    ? [/[/\\]/.test(named) ? resolve(named) : named]
    : ['python3', 'python', join(folder, 'bin/python')]
  return pythons.find(hasDjango) ?? null
}

/** What `findDjango` returns, after installing conda-forge's Django if it found none and the machine has micromamba. */
export function provideDjango(): string | null {
  const found = findDjango()
  if (found || process.env['PYTHON']) return found
  const args = ['create', '-q', '-y', '-p', folder, '--override-channels', '-c', 'conda-forge', 'django']
  spawnSync('micromamba', args, { stdio: ['ignore', 'ignore', 'inherit'], timeout: installWithin })
  return findDjango()
}
