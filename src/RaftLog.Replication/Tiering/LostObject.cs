namespace RaftLog.Replication.Tiering;

/// <summary>A catalog row whose object or page is missing or corrupt.</summary>
internal sealed record LostObject(RemoteObject Row, string Key, bool IsCorrupt)
{
    /// <summary>Describes objects in a sentence; null if there are none.</summary>
    internal static string? Describe(IReadOnlyList<LostObject> lost)
    {
        if (lost is not [var first, ..])
            return null;
        var count = lost.Count == 1 ? "1 object is" : $"{lost.Count} objects are";
        var fault = lost.Count(static each => each.IsCorrupt) switch
        {
            0 => "missing",
            var corrupt when corrupt == lost.Count => "corrupt",
            _ => "missing or corrupt",
        };
        return $"{count} {fault} between offsets {first.Row.Start.Offset} and {lost[^1].Row.End.Offset - 1}, starting with {first.Key}.";
    }
}
