// `shardlet test` names this file in NODE_OPTIONS. It uses only old syntax, so that a version of Node.js which cannot run the
// hook still runs the application.
'use strict';
try {
  // If runs of `shardlet test` are nested, the hook of the innermost run comes first, and only that one is installed.
  var installed = Symbol.for('shardlet.hook');
  if (!(installed in process)) {
    Object.defineProperty(process, installed, { value: true });
    require('./node.cjs');
    require('./children.cjs');
    // These files exist only under --errors and --outage. The first run of --errors lacks the second one.
    var observes = !process.env.SHARDLET_CHECK;
    if (observes && require('fs').existsSync(__dirname + '/uncaught.cjs')) require('./uncaught.cjs');
    if (observes && require('fs').existsSync(__dirname + '/escapes.cjs')) require('./escapes.cjs');
  }
} catch (error) { /* Findings then have no source lines. */ }
