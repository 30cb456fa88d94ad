import react from "@vitejs/plugin-react";
import { defineConfig } from "vite";

const port = Number(process.env.PORT); // `wraft web dev` sets it.

export default defineConfig({
  plugins: [react()],
  base: "./",
  logLevel: "warn",
  server: {
    host: "127.0.0.1",
    port,
    strictPort: true,
    origin: `http://127.0.0.1:${port}`, // The page has another origin.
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
