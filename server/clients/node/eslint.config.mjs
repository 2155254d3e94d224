import js from '@eslint/js';
import typescript from 'typescript-eslint';

const globals = [
  'AbortController',
  'AbortSignal',
  'Buffer',
  'URL',
  'clearInterval',
  'console',
  'performance',
  'process',
  'setInterval',
];

export default typescript.config(
  { ignores: ['**/dist'] },
  js.configs.recommended,
  { languageOptions: { globals: Object.fromEntries(globals.map((name) => [name, 'readonly'])) } },
  {
    files: ['**/*.ts'],
    extends: typescript.configs.recommendedTypeChecked,
    languageOptions: { parserOptions: { projectService: true } },
  },
);
