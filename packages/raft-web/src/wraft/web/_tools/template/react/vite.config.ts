import react from "@vitejs/plugin-react";
import { type Connect, defineConfig } from "vite";

// Any page can read scripts and styles without CORS. Yours load only pictures and media that way.
const guard: Connect.NextHandleFunction = ({ headers }, response, next) =>
  headers.origin || /image|audio|video/.test(`${headers["sec-fetch-dest"]}`)
    ? next()
    : response.writeHead(403).end();

export default defineConfig({
  plugins: [
    react(),
    { name: "guard", configureServer: (server) => void server.middlewares.use(guard) },
  ],
  base: "./",
  publicDir: false, // Import pictures and fonts instead.
  logLevel: "warn",
  server: {
    origin: process.env.VIEW_ORIGIN, // from `wraft web dev`, whose pages have another origin
    cors: { origin: process.env.PAGE_ORIGINS?.split(" ") ?? false }, // No other page may read your files.
    watch: { ignored: ["**/.venv/**", "**/site/**"] },
  },
  build: {
    license: { fileName: "licences.txt" },
    rolldownOptions: {
      input: "view/main.tsx",
      preserveEntrySignatures: "exports-only",
      output: { entryFileNames: "main.js" },
    },
  },
});
