using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The result of a controller request: the records to append atomically as one log entry, and the response. The
/// response is sent when that entry commits. If there are no records, the response is sent when the state that the
/// decision read has committed.
/// </summary>
/// <param name="Records">The records, in order; empty when nothing changes.</param>
public readonly record struct Decision<TResult>(ImmutableArray<MetadataRecord> Records, TResult Result);
