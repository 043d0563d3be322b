<?php
// The program of ledger.mjs, with the PHP extension. The extension retries writes, but it leaves the repetition of
// transactions and the resumption of streams to its caller.

declare(strict_types=1);

use MongoDB\Driver\{BulkWrite, Command, Manager, Query};
use MongoDB\Driver\Exception\RuntimeException as DriverException;

function increment(Manager $manager, string $collection, int $id, int $amount, array $options = []): void
{
    $write = new BulkWrite();
    $write->update(['_id' => $id], ['$inc' => ['n' => $amount]], ['upsert' => true]);
    $manager->executeBulkWrite("bank.$collection", $write, $options);
}

function book(Manager $manager, int $id): void
{
    $session = $manager->startSession();
    for (;;) {
        $session->startTransaction();
        try {
            increment($manager, 'entries', $id, 1, ['session' => $session]);
            increment($manager, 'totals', 0, 1, ['session' => $session]);
            $session->commitTransaction();
            return;
        } catch (DriverException $error) {
            if ($session->isInTransaction()) {
                $session->abortTransaction();
            }
            $error->hasErrorLabel('TransientTransactionError') || throw $error;
        }
    }
}

function watch(Manager $manager, array $position): Generator
{
    for (;;) {
        $command = ['aggregate' => 'entries', 'pipeline' => [['$changeStream' => $position]], 'cursor' => new stdClass()];
        $cursor = $manager->executeReadCommand('bank', new Command($command, ['maxAwaitTimeMS' => 20]));
        try {
            for ($cursor->rewind(); ; $cursor->next()) {
                if ($cursor->valid()) {
                    $position = ['resumeAfter' => $cursor->current()->_id];
                    yield $cursor->current();
                }
            }
        } catch (DriverException $error) {
            $error->hasErrorLabel('ResumableChangeStreamError') || throw $error;
        }
    }
}

$manager = new Manager(getenv('MONGODB_URI'));
$created = $manager->executeCommand('bank', new Command(['create' => 'entries']))->toArray()[0];
increment($manager, 'totals', 0, 0);
$stream = watch($manager, ['startAtOperationTime' => $created->operationTime]);
for ($id = 0; $id < 3; $id++) {
    book($manager, $id);
    increment($manager, 'totals', 0, 10);
    if ($id > 0) {
        $stream->next();
    }
    $stream->current()->documentKey->_id === $id || throw new AssertionError("Event $id is missing.");
}
$total = $manager->executeQuery('bank.totals', new Query(['_id' => 0]))->toArray()[0]->n;
$total === 33 || throw new AssertionError("The total is $total.");
