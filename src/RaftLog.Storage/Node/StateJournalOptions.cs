namespace RaftLog.Storage.Node;

/// <summary>Size settings of the <see cref="StateJournal"/>.</summary>
public sealed record StateJournalOptions
{
    /// <summary>
    /// The journal is rewritten when its record count exceeds twice the live records plus this value (at least 0). A
    /// record has 64 bytes.
    /// </summary>
    public int GarbageRecordsMax { get; init; } = 16 * 1024;

    /// <summary>
    /// The number of record slots to preallocate with zeros at a time; at least 1. An fsync after overwriting zeros
    /// takes about half as long as after growing the file. The preallocated slots also hold votes while the disk is
    /// full.
    /// </summary>
    public int ExtensionRecords { get; init; } = 1024;
}
