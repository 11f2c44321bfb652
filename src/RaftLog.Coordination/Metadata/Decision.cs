using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The result of a controller request: records to append atomically as one entry, and the response. The response is
/// sent when that entry commits or, if there are no records, when the state it was based on has committed.
/// </summary>
/// <param name="Records">The records, in order; empty when nothing changes.</param>
/// <param name="Result">The response.</param>
public readonly record struct Decision<TResult>(ImmutableArray<MetadataRecord> Records, TResult Result);
