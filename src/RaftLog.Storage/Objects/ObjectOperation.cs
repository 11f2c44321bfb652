namespace RaftLog.Storage.Objects;

/// <summary>The requests that an object store serves.</summary>
public enum ObjectOperation
{
    /// <summary>Stores an object.</summary>
    Put,

    /// <summary>Reads a range of an object.</summary>
    Get,

    /// <summary>Lists a folder.</summary>
    List,

    /// <summary>Deletes an object.</summary>
    Delete,
}
