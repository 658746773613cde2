import { Container, CssBaseline, createTheme, ThemeProvider } from '@mui/material'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { api } from './api.ts'
import { Login } from './login.tsx'
import { Trouble } from './trouble.tsx'

const theme = createTheme({ colorSchemes: { dark: true }, typography: { fontFamily: 'system-ui, sans-serif' } })
const root = createRoot(document.getElementById('app') as HTMLElement)

async function firstPage() {
  const account = await api.me()
  return account ? (await import('./app.tsx')).appOf(account) : <Login accounts={await api.accounts()} />
}

async function start(): Promise<void> {
  const page = await firstPage().catch((error) => (
    <Container component="main" maxWidth="sm" sx={{ py: 6 }}>
      <Trouble error={error} retry={start} />
    </Container>
  ))
  root.render(
    <StrictMode>
      <ThemeProvider theme={theme} noSsr>
        <CssBaseline enableColorScheme />
        {page}
      </ThemeProvider>
    </StrictMode>,
  )
}

void start()
