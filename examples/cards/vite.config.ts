import react from '@vitejs/plugin-react'
import { comity } from 'comity/vite'
import { defineConfig } from 'vite'

export default defineConfig({
  // `npm start` serves the build over https, which phones need, so the plugin prints no other command.
  plugins: [react(), comity({ printCommand: false })],
  // 'use client' of comity/react is for Next.
  build: { rolldownOptions: { checks: { moduleLevelDirective: false } } },
})
