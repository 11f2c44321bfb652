using System.Net;
using RaftLog.Server.Security;

namespace RaftLog.Server.Configuration;

/// <summary>Validates constraints between options, whether they were loaded or built in code.</summary>
public static class BrokerOptionsChecks
{
    /// <summary>Validates options built in code: all bounds and all constraints between options.</summary>
    /// <param name="options">The options; they are not changed.</param>
    /// <param name="rules">Validates the sections with Kafka configs; null accepts all.</param>
    /// <returns>All errors; empty if the options are valid.</returns>
    public static IReadOnlyList<ConfigError> Of(BrokerOptions options, IKafkaConfigRules? rules = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        var errors = new ConfigErrors();
        foreach (var key in BrokerKeys.Root(rules))
            key.Check(options, key.Name, errors);
        AddCrossErrors(options, errors);
        return errors.InReadingOrder();
    }

    /// <summary>
    /// Returns one-sentence warnings about valid but dangerous options, such as unauthenticated listeners that accept
    /// remote connections.
    /// </summary>
    public static IReadOnlyList<string> WarningsOf(BrokerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var warnings = new List<string>();
        foreach (var listener in options.Listeners)
        {
            if (IsLoopback(listener.Address) && !IsLoopback(listener.AdvertisedEndpoint(boundPort: 0).Host))
                warnings.Add(
                    $"listener '{listener.Name}' advertises {listener.Advertised}, but listens only on loopback; unless a proxy forwards to it, set its address to 0.0.0.0"
                );
            if (
                IsLoopback(listener.Address)
                || (listener.Security.IsEncrypted() && listener.Tls.ClientAuth == TlsClientAuth.Require)
            )
                continue;
            if (!listener.Security.UsesSasl() && options.Security.Authorizer != AuthorizerKind.Acl)
                warnings.Add(
                    $"listener '{listener.Name}' on {listener.Address} has no authentication: any client that reaches it can read, write and delete everything"
                );
            else if (!listener.Security.IsEncrypted())
                warnings.Add(
                    $"listener '{listener.Name}' on {listener.Address} is not encrypted: an eavesdropper can read all traffic"
                );
        }

        SchemaRegistryKeys.AddWarnings(options, warnings);
        AuthenticationChecks.AddWarnings(options, warnings);
        AuthorizationChecks.AddWarnings(options, warnings);

        if (options.Admin.Anonymous)
        {
            warnings.Add(
                $"admin.anonymous is set: any client that reaches the admin endpoint on {options.Admin.Address} can read and write records as User:ANONYMOUS"
            );
        }
        else if (!IsLoopback(options.Admin.Address) && !AdminChecks.EndpointRequiresAuthentication(options.Admin))
        {
            warnings.Add(
                $"the admin endpoint on {options.Admin.Address} has no authentication: any client that reaches it can read metrics and health"
            );
        }

        if (!PeerListener.IsStandalone(options))
            AddClusterWarnings(options, warnings);
        if (options.Node.IsInMemory)
            warnings.Add($"node.dataDir is {NodeOptions.InMemoryDataDir}: all data is lost when this process exits");
        return warnings;
    }

    private static void AddClusterWarnings(BrokerOptions options, List<string> warnings)
    {
        if (
            PeerListener.AcceptsRemoteConnections(options)
            && options.Cluster.SecretFile is null
            && !options.Cluster.Listener.Tls.IsOn
        )
        {
            warnings.Add(
                $"the peer listener on {PeerListener.AddressOf(options)} does not authenticate brokers: any host that reaches it can impersonate a broker; set cluster.secretFile or cluster.listener.tls"
            );
        }

        var seeds = options.Cluster.Seeds.Count;
        if (seeds % 2 == 0)
            warnings.Add($"{seeds} seeds tolerate no more failures than {seeds - 1}: use an odd number");
        var hasRemoteSeeds = options.Cluster.Seeds.Exists(s => !IsLoopback(HostAddress.Split(s.Address).Host));
        if (!hasRemoteSeeds)
            return;
        foreach (var listener in options.Listeners)
        {
            if (IsLoopback(listener.AdvertisedEndpoint(boundPort: 0).Host))
                warnings.Add(
                    $"listener '{listener.Name}' advertises a loopback address, which remote clients cannot reach; set its address and advertised"
                );
        }
    }

    internal static void AddCrossErrors(BrokerOptions options, ConfigErrors errors)
    {
        if (options.Listeners.Count == 0 && errors.IsValid("listeners"))
            errors.Add("listeners", "needs at least 1 item");
        CheckNames(options, errors);
        CheckAdvertised(options, errors);
        CheckPorts(options, errors);
        AdminChecks.AddErrors(options, errors);
        CheckTiming(options, errors);
        if (options.Storage.WalSize is > 0 and < (256 << 10) and var walSize)
            errors.Add("storage.walSize", $"must be 0 or at least 256KiB, is {walSize} bytes");
        TieringKeys.AddErrors(options.Tiering, errors);
        MirrorSourceKeys.AddErrors(options, errors);
        CheckSeeds(options, errors);
        CheckPeerTls(options.Cluster.Listener.Tls, errors);
        ListenerTlsChecks.Add(options, errors);
        AuthenticationChecks.AddErrors(options, errors);
        AuthorizationChecks.AddErrors(options, errors);
        SecurityKeys.AddErrors(options.Security, errors);
        SchemaRegistryKeys.AddErrors(options, errors);
        if (HasValidPeerConfig(options, errors))
            PeerChecks.AddErrors(options, errors);
        if (
            options.Network.RequestMemoryMax < options.Network.RequestBytesMax
            && BothValid("network.requestMemoryMax", "network.requestBytesMax", errors)
        )
        {
            AddAtConfiguredKey(
                errors,
                "network.requestMemoryMax",
                "network.requestBytesMax",
                $"must be at least network.requestBytesMax ({Units.FormatSize(options.Network.RequestBytesMax)}), is {Units.FormatSize(options.Network.RequestMemoryMax)}"
            );
        }
    }

    private static void CheckNames(BrokerOptions options, ConfigErrors errors)
    {
        for (var i = 1; i < options.Listeners.Count; i++)
        {
            var name = options.Listeners[i].Name;
            var first = options.Listeners.FindIndex(l => l.Name == name);
            if (first < i && BothValid($"listeners.{i}.name", $"listeners.{first}.name", errors))
            {
                errors.Add($"listeners.{i}.name", $"'{name}' is already the name of listeners.{first}");
            }
        }
    }

    private static void CheckAdvertised(BrokerOptions options, ConfigErrors errors)
    {
        for (var i = 0; i < options.Listeners.Count; i++)
        {
            var listener = options.Listeners[i];
            var path = $"listeners.{i}.advertised";
            if (!BothValid(path, $"listeners.{i}.address", errors))
                continue;

            if (listener.Advertised is null)
            {
                if (HostAddress.IsAny(listener.Address))
                    errors.Add(
                        path,
                        $"is required when the address is {listener.Address}, which clients cannot connect to"
                    );
            }
            else if (HostAddress.TrySplit(listener.Advertised, out var host, out _) && HostAddress.IsAny(host))
            {
                errors.Add(path, $"must be an address that clients can connect to, is {listener.Advertised}");
            }
        }
    }

    /// <summary>Detects port conflicts among the listeners and the admin endpoint.</summary>
    private static void CheckPorts(BrokerOptions options, ConfigErrors errors)
    {
        var taken = new List<(string Owner, IPAddress Address, int Port)>();
        var wanted = options
            .Listeners.Select((l, i) => (Owner: $"listeners.{i}", l.Address, l.Port))
            .Append((Owner: "admin", options.Admin.Address, options.Admin.Port));
        if (HasValidPeerConfig(options, errors) && PeerListener.AddressOf(options) is { } peers)
            wanted = wanted.Append(("cluster.listener", peers, PeerListener.PortOf(options)));
        if (SchemaRegistryKeys.EndpointOf(options) is { } registry)
            wanted = wanted.Append((SchemaRegistryKeys.Name, registry.Listener.Address, registry.Port));
        foreach (var (owner, text, port) in wanted)
        {
            if (port == 0 || !HostAddress.TryParseIp(text, out var address))
                continue;
            if (!BothValid(owner + ".port", owner + ".address", errors))
                continue;

            var other = taken.FirstOrDefault(t => t.Port == port && Overlap(t.Address, address));
            if (other.Owner is not null)
                errors.Add(owner + ".port", $"port {port} is already taken by {other.Owner}");
            taken.Add((owner, address, port));
        }
    }

    private static void CheckTiming(BrokerOptions options, ConfigErrors errors)
    {
        var least = options.Cluster.Heartbeat * 3;
        if (
            options.Cluster.ElectionTimeout >= least
            || !BothValid("cluster.electionTimeout", "cluster.heartbeat", errors)
        )
            return;
        AddAtConfiguredKey(
            errors,
            "cluster.electionTimeout",
            "cluster.heartbeat",
            $"must be at least three times cluster.heartbeat ({Units.FormatMilliseconds((long)least.TotalMilliseconds)}), is {Units.FormatMilliseconds((long)options.Cluster.ElectionTimeout.TotalMilliseconds)}"
        );
    }

    private static void CheckSeeds(BrokerOptions options, ConfigErrors errors)
    {
        var seeds = options.Cluster.Seeds;
        for (var i = 1; i < seeds.Count; i++)
        {
            var sameId = seeds.FindIndex(s => s.Id == seeds[i].Id);
            if (sameId < i && BothValid($"cluster.seeds.{i}.id", $"cluster.seeds.{sameId}.id", errors))
                errors.Add($"cluster.seeds.{i}.id", $"{seeds[i].Id} is already the id of cluster.seeds.{sameId}");
            var sameAddress = seeds.FindIndex(s => s.Address == seeds[i].Address);
            if (
                sameAddress < i
                && BothValid($"cluster.seeds.{i}.address", $"cluster.seeds.{sameAddress}.address", errors)
            )
                errors.Add(
                    $"cluster.seeds.{i}.address",
                    $"{seeds[i].Address} is already the address of cluster.seeds.{sameAddress}"
                );
        }

        if (!HasValidPeerConfig(options, errors))
            return;
        var listener = options.Cluster.Listener;
        if (PeerListener.AddressOf(options) is not { } address)
        {
            var why = PeerListener.OwnSeed(options) is { } own
                ? $"seed {own.Id} is reached at {own.Address}, which is not loopback"
                : "the seeds are on other machines and connect to this broker too";
            AddAtConfiguredKey(
                errors,
                "cluster.listener.address",
                "cluster.seeds",
                $"is required: {why}; 0.0.0.0 listens on all interfaces"
            );
            return;
        }

        var hasAdvertisedAddress = listener.Advertised is not null || PeerListener.OwnSeed(options) is not null;
        if (!hasAdvertisedAddress && HostAddress.IsAny(address))
        {
            errors.Add(
                "cluster.listener.advertised",
                $"is required when the address is {address}, which other brokers cannot connect to"
            );
        }
    }

    /// <summary>Rejects partial TLS settings, which would leave inter-broker connections unencrypted.</summary>
    private static void CheckPeerTls(PeerTlsOptions tls, ConfigErrors errors)
    {
        (string Name, string? File)[] files = [("certificate", tls.Certificate), ("key", tls.Key), ("ca", tls.Ca)];
        if (Array.FindIndex(files, f => f.File is not null) is var firstSet and >= 0)
        {
            foreach (var (name, file) in files)
            {
                const string Section = "cluster.listener.tls.";
                if (file is null && errors.IsValid(Section + name))
                    AddAtConfiguredKey(
                        errors,
                        Section + name,
                        Section + files[firstSet].Name,
                        $"is required because {Section}{files[firstSet].Name} is set"
                    );
            }
        }
    }

    /// <summary>True if the broker has peers and the related settings have no errors.</summary>
    private static bool HasValidPeerConfig(BrokerOptions options, ConfigErrors errors)
    {
        if (!errors.IsValid("cluster.seeds") || !errors.IsValid("node.id"))
            return false;
        if (!options.Cluster.Seeds.TrueForAll(s => HostAddress.TrySplit(s.Address, out _, out _)))
            return false;
        return !PeerListener.IsStandalone(options)
            && BothValid("cluster.listener.address", "cluster.listener.port", errors);
    }

    /// <summary>
    /// Reports an error for <paramref name="path"/> at that key's source location. If that key was not set, uses the
    /// location of the other given key.
    /// </summary>
    private static void AddAtConfiguredKey(ConfigErrors errors, string path, string otherPath, string problem) =>
        errors.Add(errors.ExactOriginOf(path) ?? errors.ExactOriginOf(otherPath), path, problem);

    private static bool BothValid(string path, string otherPath, ConfigErrors errors) =>
        errors.IsValid(path) && errors.IsValid(otherPath);

    internal static bool IsLoopback(string address) =>
        HostAddress.TryParseIp(address, out var ip) && IPAddress.IsLoopback(ip);

    private static bool Overlap(IPAddress a, IPAddress b) =>
        a.Equals(b) || HostAddress.IsAny(a.ToString()) || HostAddress.IsAny(b.ToString());
}
