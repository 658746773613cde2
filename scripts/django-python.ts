/** Finds a Python that has Django, for examples/django. */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import process from 'node:process'

export const noDjango = `NO DJANGO: examples/django needs Django 6 or later. Install it, and name its Python:
  micromamba create -y -p ~/django -c conda-forge django    # or pip install django
  export PYTHON=~/django/bin/python`

/** The one that `$PYTHON` names, or else the first in `$PATH` that has Django 6 or later. */
export function findDjango(): string | null {
  const named = process.env['PYTHON']
  const hasDjango = (python: string): boolean =>
    spawnSync(python, ['-c', 'import django; assert django.VERSION >= (6,)']).status === 0
  // Django runs in another folder, where a relative path would lead nowhere.
  return (named ? [/[/\\]/.test(named) ? resolve(named) : named] : ['python3', 'python']).find(hasDjango) ?? null
}
