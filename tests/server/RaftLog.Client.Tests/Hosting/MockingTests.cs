using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Protocol;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>The interfaces and constructors that an application's unit tests need.</summary>
public sealed class MockingTests
{
    [Fact]
    public async Task The_admin_client_of_each_cluster_is_injected_as_its_interface()
    {
        await using var broker = await EmbeddedBroker.StartAsync(
            cancellationToken: TestContext.Current.CancellationToken
        );
        var services = new ServiceCollection();
        services.AddRaftLog(o => o.BootstrapServers = broker.BootstrapServers);
        services.AddRaftLog("eu", o => o.BootstrapServers = broker.BootstrapServers);
        await using var provider = services.BuildServiceProvider();

        Assert.Same(
            provider.GetRequiredService<RaftLogClient>().Admin,
            provider.GetRequiredService<IRaftLogAdminClient>()
        );
        Assert.Same(
            provider.GetRequiredKeyedService<RaftLogClient>("eu").Admin,
            provider.GetRequiredKeyedService<IRaftLogAdminClient>("eu")
        );
    }

    [Fact]
    public void The_admin_interface_has_every_public_method_of_the_admin_client() =>
        Assert.Empty(
            typeof(AdminClient)
                .GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
                .Except(typeof(AdminClient).GetInterfaceMap(typeof(IRaftLogAdminClient)).TargetMethods)
        );

    [Fact]
    public void A_mock_can_create_every_result_of_the_admin_client()
    {
        var results = new HashSet<Type>();
        foreach (var method in typeof(IRaftLogAdminClient).GetMethods())
            Collect(method.ReturnType);

        Assert.Contains(typeof(PartitionDescription), results);
        Assert.DoesNotContain(results, static t => t.IsClass && t.GetConstructors().Length == 0);

        void Collect(Type type)
        {
            foreach (var argument in type.GenericTypeArguments)
                Collect(argument);
            if (type.Assembly != typeof(AdminClient).Assembly || !results.Add(type))
                return;
            foreach (var property in type.GetProperties())
                Collect(property.PropertyType);
        }
    }

    [Fact]
    public void A_mock_can_create_the_exception_of_the_client()
    {
        var cause = new IOException();
        var plain = new RaftLogException(ErrorCode.NotEnoughReplicas);
        var fenced = new RaftLogException(ErrorCode.ProducerFenced, "fenced", cause)
        {
            IsFatal = true,
            Where = "node1:9092",
        };

        Assert.Equal((ErrorCode.NotEnoughReplicas, true, false), (plain.ErrorCode, plain.IsRetriable, plain.IsFatal));
        Assert.Contains("ISR", plain.Message, StringComparison.Ordinal);
        Assert.Equal(
            ("fenced", false, true, "node1:9092"),
            (fenced.Message, fenced.IsRetriable, fenced.IsFatal, fenced.Where)
        );
        Assert.Same(cause, fenced.InnerException);
    }
}
