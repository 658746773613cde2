import { Alert, AlertTitle, Button } from '@mui/material'
import { useEffect } from 'react'
import { ApiError } from './api.ts'

/** Stands in for a page that has not loaded. It calls `retry` while the server is away. */
export function Trouble({ error, retry }: { error: unknown; retry: () => unknown }) {
  const { status, message } = error instanceof ApiError ? error : { status: null, message: 'This page cannot be shown' }
  const isPassing = status !== null && (status === 0 || status >= 500)
  useEffect(() => {
    if (!isPassing) return
    const timer = setTimeout(retry, 2_000)
    return () => clearTimeout(timer)
  }, [error, isPassing, retry])
  const reload = (
    <Button color="inherit" size="small" onClick={() => location.reload()}>
      {status === 401 ? 'Log in' : 'Reload'}
    </Button>
  )
  return (
    <Alert severity="warning" action={isPassing || status === 404 ? null : reload}>
      <AlertTitle component="h1">{message}</AlertTitle>
      {isPassing && 'This page tries again by itself.'}
    </Alert>
  )
}
