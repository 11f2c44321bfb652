namespace RaftLog.Server.SchemaRegistry;

/// <summary>The state that the registry's routes read and change.</summary>
internal interface ISchemaStore
{
    Task<SchemaImage> ReadAsync();

    /// <summary>Runs a decision on the current image, and returns its result once its records are stored.</summary>
    /// <exception cref="RegistryException">The change is rejected, or the store is unavailable.</exception>
    Task<T> DecideAsync<T>(Func<SchemaImage, SchemaDecision<T>> decide);
}
