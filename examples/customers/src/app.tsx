import { Alert, AlertTitle, AppBar, Button, Container, Link, Toolbar, Typography } from '@mui/material'
import { forgetRoom } from 'comity/app'
import { useState } from 'react'
import {
  createBrowserRouter,
  type LoaderFunctionArgs,
  Outlet,
  Link as RouterLink,
  RouterProvider,
  useRevalidator,
  useRouteError,
} from 'react-router'
import type { Account } from '../server/shapes.ts'
import { ApiError, api } from './api.ts'
import { CustomerPage } from './customer.tsx'
import { ListPage } from './list.tsx'
import { room } from './records.ts'
import { Trouble } from './trouble.tsx'

/** The pages of a person who is logged in. */
export function appOf(account: Account) {
  const children = [
    { index: true, Component: ListPage, loader: api.list, ErrorBoundary },
    { path: 'customers/:id', Component: CustomerPage, loader: checkId, ErrorBoundary },
  ]
  const router = createBrowserRouter([
    { element: <Frame account={account} />, hydrateFallbackElement: <p />, children },
  ])
  return <RouterProvider router={router} />
}

/** The form would say of 062 that it was deleted. */
function checkId({ params }: LoaderFunctionArgs): void {
  if (!/^(new|[1-9]\d*)$/.test(params.id ?? '')) throw new ApiError(404, { message: 'There is no such customer' })
}

function ErrorBoundary() {
  return <Trouble error={useRouteError()} retry={useRevalidator().revalidate} />
}

function Frame({ account }: { account: Account }) {
  const [error, setError] = useState<Error>()
  async function logOut(): Promise<void> {
    // Rejects if the person stays because of a draft.
    await forgetRoom(room)
    await api.logOut().then(() => location.assign('/'), setError)
  }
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
        {/* Comity has closed her forms by then. */}
        {error ? (
          <Alert severity="error">
            <AlertTitle component="h1">You are still logged in</AlertTitle>
            {error.message}. Please log out again.
          </Alert>
        ) : (
          <Outlet />
        )}
      </Container>
    </>
  )
}
