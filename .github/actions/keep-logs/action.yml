name: Keep logs
description: Uploads the directories that the failed tests have left.
inputs:
  name:
    description: The name of the artifact
    required: true
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        shopt -s nullglob
        tar -czf logs.tar.gz --files-from /dev/null /tmp/shardlet-job.* build*/{simulator/runs,chaos-runs,soak-*,corpus,pictures}
    - uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.name }}
        path: logs.tar.gz
