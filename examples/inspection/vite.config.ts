import { comity } from 'comity/vite'
import { defineConfig } from 'vite'

// `npm start` serves the build over https, which phones need, so the plugin prints no other command.
export default defineConfig({ plugins: [comity({ printCommand: false })] })
