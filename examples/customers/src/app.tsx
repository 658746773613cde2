import { AppBar, Button, Container, Link, Toolbar, Typography } from '@mui/material'
import { forgetRoom } from 'comity/app'
import { createBrowserRouter, Outlet, Link as RouterLink, RouterProvider } from 'react-router'
import type { Account } from '../server/shapes.ts'
import { api } from './api.ts'
import { CustomerPage } from './customer.tsx'
import { ListPage } from './list.tsx'
import { room } from './records.ts'

/** The pages of a person who is logged in. */
export function appOf(account: Account) {
  const children = [
    { index: true, Component: ListPage, loader: api.list },
    { path: 'customers/:id', Component: CustomerPage },
  ]
  const router = createBrowserRouter([
    { element: <Frame account={account} />, hydrateFallbackElement: <p />, children },
  ])
  return <RouterProvider router={router} />
}

/** Rejects if the person stays because of a draft. */
async function logOut(): Promise<void> {
  await forgetRoom(room)
  await api.logOut()
  location.assign('/')
}

function Frame({ account }: { account: Account }) {
  return (
    <>
      <AppBar position="static" elevation={0}>
        <Toolbar variant="dense" sx={{ gap: 2 }}>
          <Link component={RouterLink} to="/" color="inherit" underline="hover" variant="h6" sx={{ mr: 'auto' }}>
            {account.company}
          </Link>
          <Typography>{account.name}</Typography>
          <Button color="inherit" onClick={() => logOut().catch(console.warn)}>
            Log out
          </Button>
        </Toolbar>
      </AppBar>
      <Container component="main" maxWidth="md" sx={{ py: 2 }}>
        <Outlet />
      </Container>
    </>
  )
}
