namespace RaftLog.Storage.Inspection;

/// <summary>Something in a data directory that is not as a clean stop leaves it.</summary>
/// <param name="Path">The file or folder, below the data directory.</param>
/// <param name="Position">The byte in the file; null when it is about all of it.</param>
/// <param name="Problem">One sentence.</param>
/// <param name="IsDamage">False for what a crash may leave, and a start puts right without losing anything that was synced.</param>
public sealed record Finding(string Path, long? Position, string Problem, bool IsDamage = true)
{
    /// <inheritdoc/>
    public override string ToString() => Position is null ? $"{Path}: {Problem}" : $"{Path} at byte {Position}: {Problem}";
}
