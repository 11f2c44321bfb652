namespace RaftLog.Storage.Inspection;

/// <summary>An anomaly in a data directory: any state that a clean shutdown would not leave.</summary>
/// <param name="Path">The file or folder, relative to the data directory.</param>
/// <param name="Position">The byte position; null if the finding concerns the whole file.</param>
/// <param name="Problem">A one-sentence description.</param>
/// <param name="IsCorruption">
/// True for corruption; false for a normal crash leftover, which startup repairs without losing synced data.
/// </param>
public sealed record Finding(string Path, long? Position, string Problem, bool IsCorruption = true)
{
    /// <inheritdoc/>
    public override string ToString() =>
        Position is null ? $"{Path}: {Problem}" : $"{Path} at byte {Position}: {Problem}";
}
