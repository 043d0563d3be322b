// Distinguishes a request that the given version of MongoDB does not support from a failure of the benchmark.
import { MongoServerError } from 'mongodb';

const REJECTIONS = {
  BadValue: 2, FailedToParse: 9, TypeMismatch: 14, IllegalOperation: 20, CommandNotFound: 59, ShardKeyNotFound: 61, InvalidOptions: 72,
  CommandNotSupported: 115, InvalidPipelineOperator: 168, QueryFeatureNotAllowed: 224, NotImplemented: 238, OperationNotSupportedInTransaction: 263,
};

// MongoDB's parsers report most errors with unnamed codes, such as 40324 for an unknown stage. The codes of failovers and of a full disk are lower.
const FIRST_PARSER_CODE = 15000;

export class Rejection extends Error {}

/**
 * Runs requests on one cluster. Throws a Rejection if that cluster is MongoDB's and does not support them. Rethrows every other error unchanged,
 * because a skipped row must not hide a fault of shardlet or an outage.
 * @template T
 * @param {boolean} isMongoDB
 * @param {() => Promise<T>} action
 * @returns {Promise<T>}
 */
export async function detectRejection(isMongoDB, action) {
  try {
    return await action();
  } catch (error) {
    if (!isMongoDB || !(error instanceof MongoServerError)) throw error;
    const code = Number(error.code);
    if (!(Object.values(REJECTIONS).includes(code) || code >= FIRST_PARSER_CODE)) throw error;
    throw new Rejection(`MongoDB rejected a request with error ${code}: ${error.message.replace(/\s+/g, ' ')}`, { cause: error });
  }
}
