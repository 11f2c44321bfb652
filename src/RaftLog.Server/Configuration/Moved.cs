using System.Runtime.CompilerServices;
using RaftLog.Server.Configuration;

// Keeps binary compatibility with programs compiled against these types in this assembly.
[assembly: TypeForwardedTo(typeof(AdminOptions))]
[assembly: TypeForwardedTo(typeof(BrokerOptions))]
[assembly: TypeForwardedTo(typeof(ClusterOptions))]
[assembly: TypeForwardedTo(typeof(ListenerOptions))]
[assembly: TypeForwardedTo(typeof(ListenerSecurity))]
[assembly: TypeForwardedTo(typeof(LogFormat))]
[assembly: TypeForwardedTo(typeof(LoggingOptions))]
[assembly: TypeForwardedTo(typeof(MetricsOptions))]
[assembly: TypeForwardedTo(typeof(NetworkOptions))]
[assembly: TypeForwardedTo(typeof(NodeOptions))]
[assembly: TypeForwardedTo(typeof(PeerListenerOptions))]
[assembly: TypeForwardedTo(typeof(PeerTlsOptions))]
[assembly: TypeForwardedTo(typeof(SeedOptions))]
[assembly: TypeForwardedTo(typeof(StorageOptions))]
