namespace RaftLog.Storage.Disks;

/// <summary>The file mode for <see cref="IDisk.Open"/>.</summary>
public enum DiskOpenMode : byte
{
    /// <summary>The file must exist; it cannot be written.</summary>
    Read,

    /// <summary>The file must exist.</summary>
    ReadWrite,

    /// <summary>The file must not exist; it is created empty.</summary>
    CreateNew,

    /// <summary>An existing file is opened unchanged; a missing file is created empty.</summary>
    OpenOrCreate,

    /// <summary>As <see cref="Read"/>, but reads bypass the page cache where the disk allows direct I/O.</summary>
    ReadDirect,
}
