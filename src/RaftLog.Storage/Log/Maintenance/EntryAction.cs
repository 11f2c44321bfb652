namespace RaftLog.Storage.Log.Maintenance;

/// <summary>The action to take on an entry when its segment is rewritten.</summary>
public enum EntryAction : byte
{
    /// <summary>The entry is kept unchanged.</summary>
    Keep,

    /// <summary>The entry is kept with a new payload.</summary>
    Replace,

    /// <summary>The entry is removed. Its index and offsets become part of a gap.</summary>
    Drop,
}
