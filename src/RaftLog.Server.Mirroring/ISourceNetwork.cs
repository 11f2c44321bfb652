namespace RaftLog.Server.Mirroring;

/// <summary>Replaces the sockets to the mirrors' sources in a simulation.</summary>
internal interface ISourceNetwork
{
    /// <summary>Opens a connection to a Kafka listener. If that fails, the stream ends.</summary>
    Stream OpenStream(string host, int port);

    /// <summary>Creates the transport to a schema registry.</summary>
    HttpMessageHandler CreateHttpHandler();
}
