import { CssBaseline, createTheme, ThemeProvider } from '@mui/material'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { api } from './api.ts'
import { Login } from './login.tsx'

const theme = createTheme({ colorSchemes: { dark: true }, typography: { fontFamily: 'system-ui, sans-serif' } })
const account = await api.me()
const page = account ? (await import('./app.tsx')).appOf(account) : <Login accounts={await api.accounts()} />

createRoot(document.getElementById('app') as HTMLElement).render(
  <StrictMode>
    <ThemeProvider theme={theme} noSsr>
      <CssBaseline enableColorScheme />
      {page}
    </ThemeProvider>
  </StrictMode>,
)
