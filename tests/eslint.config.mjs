import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  // What the oracle records by, and a script of mongosh, have a language of their own.
  { ignores: ['**/node_modules/', 'tests/oracle/cases/', 'tests/acceptance/scenarios/sharding-transcript.js'] },
  {
    languageOptions: { ecmaVersion: 'latest', sourceType: 'module', globals: globals.node },
    rules: {
      'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_', caughtErrors: 'none' }],
      eqeqeq: ['error', 'smart'],
      'prefer-const': ['error', { destructuring: 'all' }],
    },
  },
  { files: ['common/query/script/library/*.js'], languageOptions: { sourceType: 'script', globals: globals.es2020 } },
  { files: ['**/*.cjs'], languageOptions: { sourceType: 'commonjs' } },
  { files: ['common/tools/live_view/page/*.js', 'tests/tools/page/**/*.mjs'], languageOptions: { globals: globals.browser } },
];
