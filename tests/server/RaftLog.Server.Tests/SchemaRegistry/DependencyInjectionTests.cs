using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Server.Tests.SchemaRegistry;

public class DependencyInjectionTests : BrokerTest
{
    [Fact]
    public async Task Clients_get_their_options_from_configuration_and_code()
    {
        var builder = Application(
            $"Registry:url={Broker.SchemaRegistryUrl} Registry:CallTimeout=00:00:40 Eu={Broker.SchemaRegistryUrl}"
        );
        var tokens = 0;
        builder
            .Services.AddSchemaRegistry(builder.Configuration.GetSection("Registry"))
            .AddSchemaRegistry("eu", builder.Configuration.GetSection("Eu"));
        builder.Services.Configure<SchemaRegistryOptions>(o => o.TokenProvider = _ => new($"token{++tokens}"));
        using var host = builder.Build();

        var id = await host
            .Services.GetRequiredKeyedService<SchemaRegistryClient>("eu")
            .RegisterAsync("s", new(SchemaFormat.Avro, "\"long\""), ct: Cancel);
        Assert.Equal(0, tokens);
        Assert.Equal(
            "\"long\"",
            (await host.Services.GetRequiredService<SchemaRegistryClient>().GetSchemaAsync(id, Cancel)).Text
        );
        Assert.NotEqual(0, tokens);
        Assert.Equal(
            TimeSpan.FromSeconds(40),
            host.Services.GetRequiredService<IOptions<SchemaRegistryOptions>>().Value.CallTimeout
        );
    }

    [Theory]
    [InlineData("Other=1", "Registry: the configuration has no such section")]
    [InlineData("Registry:Uri=x", "Registry:Uri: unknown key")]
    [InlineData("Registry:Url=", "Registry:Url: expected a value")]
    [InlineData("Registry:CallTimeout=30", "Registry:CallTimeout: '30' is not a time span")]
    [InlineData("Registry:AllowUnencryptedSecrets=yes", "Registry:AllowUnencryptedSecrets: 'yes' is not true or false")]
    [InlineData("Registry=node1", "Registry: Url must look like")]
    [InlineData("Registry:Username=billing", "Registry: Url must look like")]
    public async Task An_invalid_section_fails_startup(string settings, string error)
    {
        var builder = Application(settings);
        builder.Services.AddSchemaRegistry(builder.Configuration.GetSection("Registry"));
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync(Cancel));

        Assert.StartsWith(error, failure.Message, StringComparison.Ordinal);
    }

    private static HostApplicationBuilder Application(string settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(settings.Split(' '));
        return builder;
    }
}
