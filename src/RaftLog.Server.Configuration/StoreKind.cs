namespace RaftLog.Server.Configuration;

/// <summary>The types of object store that <c>tiering.url</c> can name.</summary>
internal enum StoreKind
{
    Directory,
    S3,
    Azure,
}
