// While Python starts, the page shows a copy of the last view. Mantine's styles need this for it.
document.documentElement.dataset.mantineColorScheme = matchMedia("(prefers-color-scheme: dark)")
  .matches
  ? "dark"
  : "light";
