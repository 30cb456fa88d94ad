import react from "@vitejs/plugin-react";
import { defineConfig } from "vite";

export default defineConfig({
  plugins: [react()],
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
