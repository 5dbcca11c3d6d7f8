/** An endurance run that checks results and plots resource use. */
package io.ostraka.bench.soak;
