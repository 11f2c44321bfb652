using System.Globalization;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using YamlDotNet.RepresentationModel;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Validates the samples in <c>docs/deploy</c>, which operators copy.</summary>
public class DeploymentSamplesTests
{
    private const string ClusterFile = "three-brokers.yaml";

    [Fact]
    public void Three_brokers_run_from_one_file_side_by_side()
    {
        var brokers = Enumerable.Range(1, 3).Select(id => Valid(ClusterFile, Read(ClusterFile), id)).ToList();

        Assert.All(brokers, static broker => Assert.Empty(BrokerOptionsChecks.WarningsOf(broker)));
        Assert.Equal(3, brokers.Select(static broker => broker.Node.DataDir).Distinct().Count());
        Assert.Equal(
            9,
            brokers
                .SelectMany(static b => (int[])[b.Listeners[0].Port, b.Admin.Port, PeerListener.PortOf(b)])
                .Distinct()
                .Count()
        );
    }

    [Theory]
    [InlineData("cluster.md")]
    [InlineData("security/tls.md")]
    public void Cluster_samples_in_the_manual_are_valid_for_each_broker(string name)
    {
        const string Begin = "\n```yaml\n";
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "operating", name));
        var samples = page.Split(Begin)
            .Skip(1)
            .Where(static text => text.StartsWith("cluster:", StringComparison.Ordinal))
            .Select(static text => text[..text.IndexOf("\n```", StringComparison.Ordinal)])
            .ToList();

        Assert.NotEmpty(samples);
        foreach (var sample in samples)
        {
            for (var id = 1; id <= 3; id++)
                Valid(name, sample, id);
        }
    }

    [Fact]
    public void Kubernetes_starts_brokers_that_find_each_other()
    {
        var objects = Kubernetes();
        var set = objects["StatefulSet"].Single();
        var names = objects["Service"]
            .Single(static s => ((YamlMappingNode)s["spec"]).Children.ContainsKey("clusterIP"));
        var (setName, serviceName) = (Text(set, "metadata", "name"), Text(names, "metadata", "name"));

        // No pod is ready until all have started, so DNS must also resolve pods that are not ready.
        Assert.Equal("Parallel", Text(set, "spec", "podManagementPolicy"));
        Assert.Equal("true", Text(names, "spec", "publishNotReadyAddresses"));
        Assert.Equal(serviceName, Text(set, "spec", "serviceName"));

        var yaml = Text(objects["ConfigMap"].Single(), "data", BrokerConfiguration.DefaultFileName);
        var replicas = int.Parse(Text(set, "spec", "replicas"), CultureInfo.InvariantCulture);
        // The last pod is the one that scaling adds.
        for (var id = 0; id <= replicas; id++)
        {
            var options = Valid("kubernetes.yaml", yaml, id);
            Assert.Equal(
                Enumerable.Range(0, replicas).Select(i => (i, $"{setName}-{i}.{serviceName}:9093")),
                options.Cluster.Seeds.Select(static s => (s.Id, s.Address))
            );
            Assert.Equal(
                new PeerEndpoint($"{setName}-{id}.{serviceName}", 9093),
                PeerListener.AdvertisedOf(options, PeerListener.PortOf(options))
            );
            Assert.Equal($"{setName}-{id}.{serviceName}:{options.Listeners[0].Port}", options.Listeners[0].Advertised);
        }
    }

    [Fact]
    public void Kubernetes_mounts_and_probes_match_the_configuration()
    {
        var objects = Kubernetes();
        var options = Valid(
            "kubernetes.yaml",
            Text(objects["ConfigMap"].Single(), "data", BrokerConfiguration.DefaultFileName),
            id: 0
        );
        var container = (YamlMappingNode)
            At(objects["StatefulSet"].Single(), "spec", "template", "spec", "containers")[0];
        var mounts = ((YamlSequenceNode)container["volumeMounts"]).Select(static m => Text(m, "mountPath")).ToList();
        var ports = ((YamlSequenceNode)container["ports"]).ToDictionary(
            static p => Text(p, "name"),
            static p => int.Parse(Text(p, "containerPort"), CultureInfo.InvariantCulture)
        );
        var command = ((YamlSequenceNode)container["command"]).Select(static part => part.ToString()).ToList();

        Assert.Contains(mounts, mount => options.Node.DataDir.StartsWith(mount + "/", StringComparison.Ordinal));
        Assert.Contains(Path.GetDirectoryName(options.Cluster.SecretFile), mounts);
        Assert.Contains(Path.GetDirectoryName(BrokerCommandLine.Parse([.. command.Skip(1)]).ConfigFile), mounts);
        Assert.Equal(
            (options.Listeners[0].Port, PeerListener.PortOf(options), options.Admin.Port),
            (ports["kafka"], ports["brokers"], ports["admin"])
        );
        Assert.Contains(
            $"http://localhost:{options.Admin.Port}/restartz",
            At(container, "lifecycle", "preStop", "exec", "command")[2].ToString(),
            StringComparison.Ordinal
        );
        foreach (var probe in (string[])["startupProbe", "livenessProbe", "readinessProbe"])
            Assert.Equal("admin", Text(container, probe, "httpGet", "port"));
    }

    private static ILookup<string, YamlNode> Kubernetes()
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(Read("kubernetes.yaml")));
        return stream.Documents.ToLookup(static d => Text(d.RootNode, "kind"), static d => d.RootNode);
    }

    private static BrokerOptions Valid(string name, string yaml, int id)
    {
        var configuration = BrokerConfiguration.Parse(
            name,
            yaml,
            [new("RAFTLOG__NODE__ID", $"{id}")],
            [],
            new KafkaConfigRules()
        );
        Assert.Empty(configuration.Lines());
        return configuration.Options;
    }

    private static YamlNode At(YamlNode node, params string[] path) =>
        path.Aggregate(node, static (parent, key) => parent[key]);

    private static string Text(YamlNode node, params string[] path) =>
        At(node, path) is YamlScalarNode { Value: { } value } ? value : "";

    private static string Read(string name) => File.ReadAllText(Path.Combine(Repository.Root, "docs", "deploy", name));
}
