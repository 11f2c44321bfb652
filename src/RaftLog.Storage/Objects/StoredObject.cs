namespace RaftLog.Storage.Objects;

/// <summary>An item in the listing of a folder.</summary>
/// <param name="Name">The name within the folder. The name of a subfolder ends with a slash.</param>
/// <param name="Bytes">The size; 0 for a subfolder.</param>
public readonly record struct StoredObject(string Name, long Bytes)
{
    /// <summary>True for a subfolder.</summary>
    public bool IsFolder => Name.EndsWith('/');
}
