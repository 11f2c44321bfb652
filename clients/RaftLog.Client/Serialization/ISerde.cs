namespace RaftLog.Client;

/// <summary>A serializer and deserializer for one format.</summary>
public interface ISerde<T> : ISerializer<T>, IDeserializer<T>;
