namespace RaftLog.Server.Configuration;

/// <summary>The <c>schemaRegistry</c> section: the HTTP endpoint with Confluent's Schema Registry API.</summary>
public sealed class SchemaRegistryOptions
{
    /// <summary>The port, usually 8081; 0 picks a free one, and null disables the endpoint.</summary>
    public int? Port { get; set; }

    /// <summary>The Kafka listener whose address, TLS and authentication apply; null for the first listener.</summary>
    public string? Listener { get; set; }

    /// <summary>The limit on the memory of the stored schemas, in bytes.</summary>
    public long MemoryMax { get; set; } = 128 << 20;
}
