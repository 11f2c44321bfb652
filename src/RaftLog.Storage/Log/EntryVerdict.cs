namespace RaftLog.Storage.Log;

/// <summary>What becomes of an entry when its segment is rewritten.</summary>
public enum EntryVerdict : byte
{
    /// <summary>It stays as it is.</summary>
    Keep,

    /// <summary>It stays, with another payload.</summary>
    Replace,

    /// <summary>Its index and its offsets become part of a gap.</summary>
    Drop,
}
