import { Alert, Button, Container, Stack, Typography } from '@mui/material'
import { useState } from 'react'
import type { Account } from '../server/shapes.ts'
import { api } from './api.ts'

/** Offers each sample account. */
export function Login({ accounts }: { accounts: Account[] }) {
  const [error, setError] = useState<Error>()
  return (
    <Container component="main" maxWidth="xs" sx={{ py: 6 }}>
      <Stack spacing={2}>
        <Typography variant="h4" component="h1">
          Log in
        </Typography>
        {error && <Alert severity="error">{error.message}.</Alert>}
        {accounts.map(({ id, name, company }) => (
          <Button key={id} variant="outlined" onClick={() => api.logIn(id).then(() => location.reload(), setError)}>
            {name} of {company}
          </Button>
        ))}
      </Stack>
    </Container>
  )
}
