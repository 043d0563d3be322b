// `shardlet test` names this file in NODE_OPTIONS. It uses only old syntax, so that a version of Node.js which cannot run the
// hook still runs the application.
'use strict';
try {
  require('./node.cjs');
} catch (error) { /* Findings then have no source lines. */ }
