import { Button, Container, Stack, Typography } from '@mui/material'
import type { Account } from '../server/shapes.ts'
import { api } from './api.ts'

/** Offers each sample account. */
export function Login({ accounts }: { accounts: Account[] }) {
  return (
    <Container component="main" maxWidth="xs" sx={{ py: 6 }}>
      <Stack spacing={2}>
        <Typography variant="h4" component="h1">
          Log in
        </Typography>
        {accounts.map(({ id, name, company }) => (
          <Button key={id} variant="outlined" onClick={() => api.logIn(id).then(() => location.reload())}>
            {name} of {company}
          </Button>
        ))}
      </Stack>
    </Container>
  )
}
