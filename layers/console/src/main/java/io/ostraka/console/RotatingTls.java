package io.ostraka.console;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import io.ostraka.wire.tls.Tls;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.NullMarked;

/** Gives the HTTP server, which reads its context only once, the process's current certificates for each connection. */
@NullMarked
final class RotatingTls extends SSLContextSpi {
    private final Tls tls;

    private RotatingTls(Tls tls) {
        this.tls = tls;
    }

    static HttpsConfigurator configurator(Tls tls) {
        return new HttpsConfigurator(
                new SSLContext(new RotatingTls(tls), tls.serverContext().getProvider(), "TLS") {}) {
            @Override
            public void configure(HttpsParameters parameters) {
                parameters.setSSLParameters(tls.forServer(tls.serverContext().getDefaultSSLParameters()));
            }
        };
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
        throw new IllegalStateException("The context is already initialized");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
        return tls.serverContext().getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
        return tls.serverContext().getServerSocketFactory();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
        return tls.serverContext().createSSLEngine();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
        return tls.serverContext().createSSLEngine(host, port);
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
        return tls.serverContext().getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
        return tls.serverContext().getClientSessionContext();
    }
}
