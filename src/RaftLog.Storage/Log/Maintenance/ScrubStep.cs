namespace RaftLog.Storage.Log.Maintenance;

/// <summary>The result of <see cref="LogScrub.Step"/>.</summary>
/// <param name="Bytes">The size of the intact entries that were checked.</param>
public readonly record struct ScrubStep(long Bytes)
{
    /// <summary>The range that failed its check or was unreadable; null if none was found.</summary>
    public LogCorruption? Corruption { get; init; }

    /// <summary>The I/O error that ended the step, which may be transient; null if there was none.</summary>
    public string? ReadError { get; init; }

    /// <summary>True if the step found no problem.</summary>
    public bool IsIntact => Corruption is null && ReadError is null;
}
